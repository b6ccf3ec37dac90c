/** What a cluster has really chosen and told its clients. A disaster begins another history. */
import { decodeCommand } from '../../../../src/kv/command-codec.ts';
import { ZERO_BALLOT } from '../../../../src/paxos/ballot.ts';
import { NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import type { Command, Slot } from '../../../../src/paxos/command.ts';
import { commandsToApply, wallMsOf } from '../../../../src/applier/applier.ts';
import { ballotAfter } from '../../../../src/applier/stamp.ts';
import { rulesAt } from '../../../../src/levels/applying-table.ts';

export interface Start {
  readonly slot: Slot;
  readonly revision: number;
  readonly items: ReadonlyMap<string, string>;
}

/** A put that took effect. Its value is unique. */
export interface Put {
  readonly key: string;
  readonly value: string;
  readonly slot: Slot;
  readonly revision: number;
  readonly leaderMs: number;
}

export class History {
  clusterId = '';
  readonly start: Start;
  /** Histories with a common beginning share its entries. `atMs` is true time. */
  readonly chosen: { readonly command: Command; readonly atMs: number }[] = [];
  readonly puts: Put[] = [];
  #mark = ZERO_BALLOT;

  constructor(start: Start = { slot: 0, revision: 0, items: new Map() }) {
    this.start = start;
  }

  get lastSlot(): Slot {
    return this.start.slot + this.chosen.length;
  }

  at(slot: Slot): History['chosen'][number] | undefined {
    return this.chosen[slot - this.start.slot - 1];
  }

  add(entry: History['chosen'][number]): void {
    this.chosen.push(entry);
    for (const bytes of commandsToApply(entry.command, this.#mark)) {
      const { operation } = decodeCommand(bytes);
      if (operation.type !== 'put') continue;
      this.puts.push({
        key: operation.key,
        value: new TextDecoder().decode(operation.value),
        slot: this.lastSlot,
        revision: this.start.revision + this.puts.length + 1,
        leaderMs: wallMsOf(entry.command),
      });
    }
    this.#mark = ballotAfter(this.#mark, entry.command, rulesAt(NEWEST_LEVEL));
  }

  copy(): History {
    const copy = new History(this.start);
    copy.clusterId = this.clusterId;
    for (const entry of this.chosen) copy.add(entry);
    return copy;
  }

  itemsAt(revision: number): ReadonlyMap<string, string> {
    const puts = this.puts.filter((put) => put.revision <= revision);
    return new Map([...this.start.items, ...puts.map(({ key, value }) => [key, value] as const)]);
  }
}
