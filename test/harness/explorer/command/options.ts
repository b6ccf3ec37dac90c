/** The options of `npm run explore`. */
import { readFileSync } from 'node:fs';
import { readCommandLine, wholeNumber } from '../../../../src/dev/command-line.ts';
import {
  ALL_REDUCTIONS,
  type CoreScope,
  DEFAULT_CORE_SCOPE,
  NO_REDUCTIONS,
  type Reductions,
} from '../core/scope.ts';
import type { ExplorationLimits } from '../explorer.ts';

export const USAGE = `usage: npm run explore -- [--model core] [--replicas N] [--proposers N] [--slots N]
                          [--campaigns N] [--crashes N] [--losses N] [--duplicates N]
                          [--next-voters IDS] [--non-voting IDS]
                          [--heartbeats] [--no-reductions] [--without NAME] [--paths]
                          [--max-states N] [--max-memory-mb N]
       npm run explore -- --model course [--text FILE]
       npm run explore -- --model paxos-example

Visits every state that a small cluster can reach, and checks the invariants in each.

  --replicas N       number of replicas; 3
  --non-voting IDS   replicas without a vote in the first epoch, such as 4
  --next-voters IDS  replica 1 ends the first epoch instead of proposing a command. These replicas vote
                     in the second epoch, such as 1,2
  --proposers N      number of replicas that campaign, with one command each; 2
  --slots N          number of slots in the log; 2
  --campaigns N      campaigns of each proposer; 1
  --crashes N        total number of crashes, each followed by a restart; 1
  --losses N         number of messages that may be lost; 0. A message that never arrives has the same
                     effect
  --duplicates N     number of messages that may arrive twice; 0
  --heartbeats       also deliver the heartbeats that a new leader sends at once
  --no-reductions    also visit states that are known to make no difference
  --without NAME     turn off one reduction: chosenVictim, selfAtOnce or deadMessages
  --text FILE        the text whose rules --model course follows; docs/learn/paxos.md
  --paths            print a shortest path to everything that must be reached
  --max-states N     maximum number of states; 1000000000
  --max-memory-mb N  maximum memory for visited and pending states; 8192

Exit status: 0 if every state was visited and all is well, 1 if an invariant is violated or something
that must be reached is not, 2 if an option is invalid, 3 if a limit ended the search.
`;

const MEBIBYTE = 1024 ** 2;
const OF_CORE = /^--(?!model|text|paths|max-)/;

export type Order =
  | { readonly type: 'help' }
  | {
      readonly type: 'explore';
      readonly model: 'core' | 'course' | 'paxos-example';
      /** Only used for the course: the text that states the rules. */
      readonly text: string;
      /** Only used for the core. */
      readonly scope: CoreScope;
      readonly limits: Partial<ExplorationLimits>;
      readonly printsPaths: boolean;
    };

/** Throws if the options are invalid. */
export function readOrder(args: readonly string[]): Order {
  const { values } = readCommandLine({
    args: [...args],
    options: {
      model: { type: 'string', default: 'core' },
      text: { type: 'string' },
      replicas: { type: 'string' },
      proposers: { type: 'string' },
      slots: { type: 'string' },
      campaigns: { type: 'string' },
      crashes: { type: 'string' },
      losses: { type: 'string' },
      duplicates: { type: 'string' },
      'next-voters': { type: 'string' },
      'non-voting': { type: 'string' },
      heartbeats: { type: 'boolean', default: false },
      'no-reductions': { type: 'boolean', default: false },
      without: { type: 'string', multiple: true, default: [] },
      paths: { type: 'boolean', default: false },
      'max-states': { type: 'string' },
      'max-memory-mb': { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return { type: 'help' };
  const { model } = values;
  if (model !== 'core' && model !== 'course' && model !== 'paxos-example')
    throw new Error(`--model: must be core, course or paxos-example, not "${model}"`);
  if (model !== 'course' && values.text !== undefined)
    throw new Error('--text: needs --model course');
  const ofCore = args.find((word) => OF_CORE.test(word));
  if (model !== 'core' && ofCore !== undefined) throw new Error(`${ofCore}: needs --model core`);
  const text = model === 'course' ? readFileSync(values.text ?? 'docs/learn/paxos.md', 'utf8') : '';
  const known = DEFAULT_CORE_SCOPE;
  const scope: CoreScope = {
    replicas: count('--replicas', values.replicas, { from: 1, or: known.replicas }),
    proposers: count('--proposers', values.proposers, { from: 1, or: known.proposers }),
    slots: count('--slots', values.slots, { from: 1, or: known.slots }),
    campaigns: count('--campaigns', values.campaigns, { from: 1, or: known.campaigns }),
    nextVoters: ids('--next-voters', values['next-voters']),
    nonVoting: ids('--non-voting', values['non-voting']),
    crashes: count('--crashes', values.crashes, { from: 0, or: known.crashes }),
    losses: count('--losses', values.losses, { from: 0, or: known.losses }),
    duplicates: count('--duplicates', values.duplicates, { from: 0, or: known.duplicates }),
    heartbeats: values.heartbeats,
    reductions: values['no-reductions'] ? NO_REDUCTIONS : reductionsWithout(values.without),
  };
  if (scope.proposers > scope.replicas) throw new Error('--proposers: must not exceed --replicas');
  const limits = limitsOf(values);
  return { type: 'explore', model, text, scope, limits, printsPaths: values.paths };
}

function reductionsWithout(names: readonly string[]): Reductions {
  const unknown = names.find((name) => !Object.hasOwn(ALL_REDUCTIONS, name));
  if (unknown !== undefined) throw new Error(`--without: unknown reduction "${unknown}"`);
  return { ...ALL_REDUCTIONS, ...Object.fromEntries(names.map((name) => [name, false])) };
}

function limitsOf(values: {
  readonly 'max-states'?: string | undefined;
  readonly 'max-memory-mb'?: string | undefined;
}): Partial<ExplorationLimits> {
  const states = values['max-states'];
  const mebibytes = values['max-memory-mb'];
  const at = { from: 1, or: 1 };
  return {
    ...(states === undefined ? {} : { maxStates: count('--max-states', states, at) }),
    ...(mebibytes === undefined
      ? {}
      : { maxMemoryBytes: count('--max-memory-mb', mebibytes, at) * MEBIBYTE }),
  };
}

/** Replica ids, separated by commas. Empty if the option is not given. */
function ids(name: string, given: string | undefined): readonly number[] {
  if (given === undefined) return [];
  return given.split(',').map((one) => count(name, one, { from: 1, or: 1 }));
}

function count(
  name: string,
  text: string | undefined,
  { from, or }: { readonly from: number; readonly or: number },
): number {
  return text === undefined ? or : wholeNumber(name, text, { min: from });
}
