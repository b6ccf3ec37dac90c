/**
 * Knows what the files of an archive really hold, from their content and not their names, and checks
 * the promises of docs/guide/backup.md whenever a writer stores, deletes or reports something.
 */
import { z } from 'zod';
import type { Command, Slot } from '../../../../src/paxos/command.ts';
import { decodeLogFile } from '../../../../src/storage/log/log-file.ts';
import { contentOf } from '../../../../src/storage/log/log-records.ts';
import { check } from '../ghost/invariant.ts';
import type { BackedUpCluster } from './backed-up-cluster.ts';
import type { History } from './history.ts';

const headSchema = z.object({ clusterId: z.string(), slot: z.number(), revision: z.number() });
/** A follower's cluster time, which dates a base, is as old as the last heartbeat. */
const HEARTBEAT_SLACK_MS = 200;

export interface StoredFile {
  readonly name: string;
  /** `undefined` for a base. */
  readonly first: Slot | undefined;
  readonly slot: Slot;
  readonly storedMs: number;
  /** The histories that it may be from. */
  readonly histories: readonly History[];
  /** How many histories there were when it was stored. */
  readonly era: number;
  /** When a fault truncated or deleted it. */
  harmedMs: number;
}

export function headOf(backup: Buffer): z.infer<typeof headSchema> {
  return headSchema.parse(JSON.parse(backup.toString('utf8', 0, backup.indexOf('\n'))));
}

export class ArchiveLedger {
  readonly files = new Map<string, StoredFile>();
  /** Whether an upload that was under way in a rollback has brought in a second history. */
  isMixed = false;
  readonly #cluster: BackedUpCluster;

  constructor(cluster: BackedUpCluster) {
    this.#cluster = cluster;
  }

  stored(name: string, content: Buffer, storedMs: number): void {
    if (!/\.(log|gz)$/.test(name)) return;
    const all = this.#cluster.histories;
    const file = {
      name,
      storedMs,
      era: all.length,
      harmedMs: Infinity,
      ...originOf(name, content, all),
    };
    check(file.histories.length > 0, 'B4: an archive has only chosen commands', name);
    if (isBase(file) && this.#cluster.areLeadersRight) checkDate(file);
    for (const other of this.files.values()) {
      if (other.harmedMs < Infinity || agree(file, other)) continue;
      const wasVisible = file.histories.every((history) => all.indexOf(history) >= other.era);
      check(!wasVisible, 'B4: an archive holds one history', `${name} and ${other.name}`);
      this.isMixed = true;
    }
    this.files.set(name, file);
  }

  /** `knownMs`: the writer must know of the harm that was done before this time. */
  removes(name: string, sinceMs: number, knownMs: number): void {
    const file = this.files.get(name);
    if (file === undefined) return;
    const before = this.restorable(knownMs);
    this.files.delete(name);
    const after = this.restorable(knownMs);
    check(after.size > 0 || before.size === 0, 'B2: the last good base stays', name);
    for (const slot of before) {
      if (after.has(slot)) continue;
      const untilMs = Math.min(
        ...this.#cluster.histories.map(
          (one) =>
            (one.clusterId === file.histories[0]?.clusterId && one.at(slot + 1)?.atMs) || Infinity,
        ),
      );
      check(
        untilMs <= sinceMs + HEARTBEAT_SLACK_MS,
        'B2: an archive reaches back as far as it should',
        `${name} had slot ${slot}`,
      );
    }
  }

  /** The archive must be able to restore what was acknowledged until `untilMs`. */
  reported(untilMs: number, knownMs: number): void {
    const last = Math.max(-1, ...this.restorable(knownMs));
    const isCovered = ({ puts }: History): boolean =>
      puts.every(
        ({ slot, value }) =>
          slot <= last || (this.#cluster.calls.get(value)?.ackedMs ?? 0) >= untilMs,
      );
    check(
      last >= 0 && this.histories.some(isCovered),
      'B3: a backup that is reported as good can be restored',
      `up to slot ${last}`,
    );
  }

  /** The histories of the archive's cluster. */
  get histories(): readonly History[] {
    const [file] = this.files.values();
    return this.#cluster.histories.filter(
      ({ clusterId }) => clusterId === file?.histories[0]?.clusterId,
    );
  }

  intact(atMs = Infinity): readonly StoredFile[] {
    return [...this.files.values()].filter(({ harmedMs }) => harmedMs >= atMs);
  }

  /** The slots that a base and the log after it lead to. */
  restorable(atMs = Infinity, bases = this.intact(atMs).filter(isBase)): ReadonlySet<Slot> {
    const logged = this.logged(atMs);
    const slots = new Set<Slot>();
    for (let { slot } of bases) {
      do slots.add(slot);
      while (logged.has((slot += 1)) && !slots.has(slot));
    }
    return slots;
  }

  logged(atMs = Infinity): ReadonlySet<Slot> {
    const slots = new Set<Slot>();
    for (const { first = Infinity, slot } of this.intact(atMs)) {
      for (let one = first; one <= slot; one += 1) slots.add(one);
    }
    return slots;
  }
}

export function isBase({ first }: StoredFile): boolean {
  return first === undefined;
}

/**
 * A restore to the time in a base's name starts from that base, and cannot take writes back. Random
 * restores rarely ask for a time within the few milliseconds by which a date would be wrong.
 */
function checkDate({ histories, name, slot }: StoredFile): void {
  const time = /.*-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)([\d.]+Z).*/;
  const datedMs = Date.parse(name.replace(time, '$1-$2-$3:$4:$5'));
  check(
    histories.some(({ puts }) => puts.every((put) => put.slot > slot || put.leaderMs <= datedMs)),
    'B1: a base has no write from after its date',
    name,
  );
}

function originOf(
  name: string,
  content: Buffer,
  all: readonly History[],
): Pick<StoredFile, 'first' | 'slot' | 'histories'> {
  if (name.endsWith('.gz')) {
    const { clusterId, revision, slot } = headOf(content);
    const fits = (one: History): boolean =>
      one.clusterId === clusterId &&
      one.lastSlot >= slot &&
      (one.puts.findLast((put) => put.slot <= slot) ?? one.start).revision === revision;
    return { first: undefined, slot, histories: all.filter(fits) };
  }
  const { commands, head } = decodeLogFile(content);
  const fits = (one: History): boolean =>
    one.clusterId === head.clusterId &&
    commands.every((command, at) => isSame(command, one.at(head.first + at)?.command));
  return { first: head.first, slot: head.last, histories: all.filter(fits) };
}

function agree(a: StoredFile, b: StoredFile): boolean {
  const slot = Math.min(a.slot, b.slot);
  const haveSameStart = (one: History, other: History): boolean =>
    one === other ||
    (one.clusterId === other.clusterId &&
      one.chosen
        .slice(0, slot - one.start.slot)
        .every(({ command }, at) => isSame(command, other.chosen[at]?.command)));
  return a.histories.some((one) => b.histories.some((other) => haveSameStart(one, other)));
}

function isSame(one: Command, other: Command | undefined): boolean {
  return (
    one === other ||
    (one.timeMs === other?.timeMs &&
      Buffer.compare(contentOf(one).bytes, contentOf(other).bytes) === 0)
  );
}
