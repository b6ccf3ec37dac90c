/** What a cluster has really chosen and told its clients. A disaster begins another history. */
import { decodeCommand } from '../../../../src/kv/command-codec.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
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

/** A put that took effect. Its value is unique. A token counts as a key, with `+NAME` or `-NAME`. */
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
      const change = this.#changeOf(operation);
      if (change === undefined) continue;
      this.puts.push({
        ...change,
        slot: this.lastSlot,
        revision: this.start.revision + this.puts.length + 1,
        leaderMs: wallMsOf(entry.command),
      });
    }
    this.#mark = ballotAfter(this.#mark, entry.command, rulesAt(NEWEST_LEVEL));
  }

  #changeOf(operation: Operation): Pick<Put, 'key' | 'value'> | undefined {
    if (operation.type === 'put')
      return { key: operation.key, value: new TextDecoder().decode(operation.value) };
    if (operation.type !== 'tokenCreate' && operation.type !== 'tokenDelete') return undefined;
    const { name: key, type } = operation;
    if (type === 'tokenCreate') return { key, value: `+${key}` };
    return this.itemsAt(Infinity).has(key) ? { key, value: `-${key}` } : undefined;
  }

  copy(): History {
    const copy = new History(this.start);
    copy.clusterId = this.clusterId;
    for (const entry of this.chosen) copy.add(entry);
    return copy;
  }

  itemsAt(revision: number): ReadonlyMap<string, string> {
    const puts = this.puts.filter((put) => put.revision <= revision);
    const all = new Map([
      ...this.start.items,
      ...puts.map(({ key, value }) => [key, value] as const),
    ]);
    return new Map([...all].filter(([, value]) => !value.startsWith('-')));
  }
}
