/** Translates link fault commands into link rules, and applies them to a running cluster. */
import { unreachable } from '../../runtime/assert.ts';
import type { LinkRules, LinkTable, RuledLink } from '../links/fault-table.ts';
import type { RunningCluster } from '../local-cluster/running-cluster.ts';
import { findLeader } from '../processes/replica-status.ts';
import { poll } from '../processes/wait.ts';
import type { LinkChoice, LinkFault, ReplicaChoice } from './fault-actions.ts';
import { reportEffect } from './link-effect.ts';
import { insertLinks } from './link-insertion.ts';
import { findMembers } from './members.ts';

const LEADER_MS = 5_000;
const CHANGE_MS = 10_000;
/** Maximum delay of a duplicate: long enough for later messages to overtake it. */
const MAX_COPY_DELAY_MS = 500;

export interface LinkChange {
  readonly table: LinkTable;
  /** A description of the change, for the user. */
  readonly text: string;
  /** The affected links, as arguments for `scripts/fault heal links`. */
  readonly affected: string;
}

/** Applies and reports a link fault. Returns the affected links, as `heal links` arguments. */
export async function causeLinkFault(
  cluster: RunningCluster,
  fault: LinkFault,
  report: (line: string) => void,
): Promise<string> {
  const { members } = await findMembers(cluster);
  const urls = members.map(({ clientUrl }) => clientUrl);
  const ids = members.map(({ id }) => id);
  const plan = async (before: LinkTable) => {
    const leader = await leaderFor(fault, urls);
    return { leader, ...changeLinks(before, fault, ids, leader) };
  };
  // Compute the new link rules now, to reject a bad fault before changing anything. They are
  // recomputed below, because inserting the link proxies may change the leader.
  const { affected } = await plan([]);
  if (fault.type === 'heal' && (await cluster.links()) === undefined) {
    report('no link has a fault');
    return affected;
  }
  for (const line of await insertLinks(cluster)) report(line);
  const done = await poll(CHANGE_MS, async () => {
    const before = (await cluster.links())?.links ?? [];
    const change = await plan(before);
    return (await cluster.changeLinks(before, change.table)) && change;
  });
  if (done === undefined) throw new Error('another process keeps changing the links');
  report(`${done.text}${done.leader === undefined ? '' : `; replica ${done.leader} led`}`);
  await reportEffect({ cluster, fault, table: done.table, report });
  return done.affected;
}

/** Finds the leader, waiting for an election only if the fault targets `leader`. */
function leaderFor(fault: LinkFault, urls: readonly string[]): Promise<number | undefined> {
  const isNeeded = JSON.stringify(fault).includes('"leader"');
  return poll(isNeeded ? LEADER_MS : 1, () => findLeader(urls));
}

/** Throws if the fault names a replica that does not exist, or affects no link. */
export function changeLinks(
  table: LinkTable,
  fault: LinkFault,
  ids: readonly number[],
  leader: number | undefined,
): LinkChange {
  const idOf = (who: ReplicaChoice): number => {
    const id = who === 'leader' ? leader : who;
    if (id === undefined) throw new Error('there is no leader');
    if (!ids.includes(id)) throw new Error(`replica ${id} is not a member of the cluster`);
    return id;
  };
  const pairOf = (a: ReplicaChoice, b: ReplicaChoice): readonly [number, number] => {
    const pair = [idOf(a), idOf(b)] as const;
    if (pair[0] === pair[1]) throw new Error(`replica ${pair[0]} does not have a link to itself`);
    return pair;
  };
  switch (fault.type) {
    case 'partition':
      return partition(table, fault.sides, ids, idOf);
    case 'isolate': {
      const id = idOf(fault.who);
      const pairs = pairsOf(ids, (from, to) => from === id || to === id);
      const text = `replica ${id} is cut off from all others`;
      return { table: addRules(table, pairs, { cut: true }), text, affected: `${id}` };
    }
    case 'cut': {
      const [from, to] = pairOf(fault.from, fault.to);
      const text =
        `messages from replica ${from} to replica ${to} are lost; ` +
        'those in the other direction arrive';
      const affected = `${from} ${to}`;
      return { table: addRules(table, [[from, to]], { cut: true }), text, affected };
    }
    case 'slow':
    case 'drop':
    case 'duplicate': {
      const { pairs, name, affected } = choose(fault.at, ids, idOf, pairOf);
      const { rules, text } = rulesFor(fault);
      return { table: addRules(table, pairs, rules), text: `${name}: ${text}`, affected };
    }
    case 'heal': {
      const { pairs, name, affected } = choose(fault.at, ids, idOf, pairOf);
      return { table: changed(table, pairs, withoutRules), text: `${name}: repaired`, affected };
    }
    case 'flap': {
      const [a, b] = pairOf(fault.a, fault.b);
      const pairs = pairsOf(ids, (from, to) => isBetween(a, b, from, to));
      const text = `the link between ${a} and ${b} is cut and restored every ${fault.periodMs} ms`;
      const flapping = changed(table, pairs, (link) => ({ ...link, flapMs: fault.periodMs }));
      return { table: flapping, text, affected: `${a} ${b}` };
    }
    default:
      return unreachable(fault);
  }
}

function rulesFor(fault: Extract<LinkFault, { type: 'slow' | 'drop' | 'duplicate' }>): {
  readonly rules: LinkRules;
  readonly text: string;
} {
  if (fault.type === 'slow') {
    const [least, most] = fault.delayMs;
    const span = least === most ? `${least}` : `${least} to ${most}`;
    return { rules: { delayMs: fault.delayMs }, text: `each message is delayed by ${span} ms` };
  }
  const percent = Math.round(fault.share * 1000) / 10;
  if (fault.type === 'drop') {
    return { rules: { loss: fault.share }, text: `${percent} % of the messages are lost` };
  }
  const copies = { most: 1, lateMs: MAX_COPY_DELAY_MS };
  const text = `${percent} % of the messages are repeated, up to ${MAX_COPY_DELAY_MS} ms late`;
  return { rules: { duplication: fault.share, copies }, text };
}

type Pairs = readonly (readonly [from: number, to: number])[];

/** Partitions the replicas into the given groups, replacing all earlier link cuts. */
function partition(
  table: LinkTable,
  named: readonly (readonly ReplicaChoice[])[],
  ids: readonly number[],
  idOf: (who: ReplicaChoice) => number,
): LinkChange {
  const sides = named.map((side) => side.map(idOf));
  const all = sides.flat();
  const twice = all.find((id, index) => all.indexOf(id) !== index);
  if (twice !== undefined) throw new Error(`replica ${twice} cannot be on two sides`);
  const rest = ids.filter((id) => !all.includes(id));
  const complete = rest.length === 0 ? sides : [...sides, rest];
  if (complete.length < 2) throw new Error('a partition needs two sides: not all replicas on one');
  const sideOf = (id: number) => complete.findIndex((side) => side.includes(id));
  const pairs = pairsOf(ids, (from, to) => sideOf(from) !== sideOf(to));
  const text = `the network is partitioned: ${complete.map((side) => side.join(',')).join(' | ')}`;
  return { table: addRules(table.map(withoutCut), pairs, { cut: true }), text, affected: '' };
}

function withoutRules({ from, to }: RuledLink): RuledLink {
  return { from, to, rules: {} };
}

function withoutCut({ from, to, rules }: RuledLink): RuledLink {
  const kept = Object.entries(rules).filter(([name]) => name !== 'cut');
  return { from, to, rules: Object.fromEntries(kept) };
}

function choose(
  at: LinkChoice,
  ids: readonly number[],
  idOf: (who: ReplicaChoice) => number,
  pairOf: (a: ReplicaChoice, b: ReplicaChoice) => readonly [number, number],
): { readonly pairs: Pairs; readonly name: string; readonly affected: string } {
  if (at.type === 'all')
    return { pairs: pairsOf(ids, () => true), name: 'all links', affected: '' };
  if (at.type === 'of') {
    const id = idOf(at.who);
    const pairs = pairsOf(ids, (from, to) => from === id || to === id);
    return { pairs, name: `all links of replica ${id}`, affected: `${id}` };
  }
  const [a, b] = pairOf(at.a, at.b);
  const pairs = pairsOf(ids, (from, to) => isBetween(a, b, from, to));
  return { pairs, name: `the link between ${a} and ${b}`, affected: `${a} ${b}` };
}

function isBetween(a: number, b: number, from: number, to: number): boolean {
  return (from === a && to === b) || (from === b && to === a);
}

function pairsOf(ids: readonly number[], has: (from: number, to: number) => boolean): Pairs {
  const pairs = ids.flatMap((from) =>
    ids.flatMap((to) => (from !== to && has(from, to) ? [[from, to] as const] : [])),
  );
  if (pairs.length === 0)
    throw new Error('there is no such link: the cluster has only one replica');
  return pairs;
}

function addRules(table: LinkTable, pairs: Pairs, rules: LinkRules): LinkTable {
  return changed(table, pairs, (link) => ({ ...link, rules: { ...link.rules, ...rules } }));
}

/** Applies `change` to the links in `pairs`. The returned table omits links with no fault rules. */
function changed(
  table: LinkTable,
  pairs: Pairs,
  change: (link: RuledLink) => RuledLink,
): LinkTable {
  const isChosen = ({ from, to }: RuledLink) => pairs.some(([a, b]) => a === from && b === to);
  const made = pairs.map(([from, to]) =>
    change(table.find((link) => link.from === from && link.to === to) ?? { from, to, rules: {} }),
  );
  return [...table.filter((link) => !isChosen(link)), ...made]
    .filter(({ rules, flapMs }) => flapMs !== undefined || Object.keys(rules).length > 0)
    .toSorted((a, b) => a.from - b.from || a.to - b.to);
}
