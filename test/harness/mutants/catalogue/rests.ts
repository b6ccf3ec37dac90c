/** Bugs in the waking of a resting cluster (replica/rest.ts). */
import type { Mutant } from '../mutant.ts';

function inRest(id: string, title: string, find: string, replace: string): Mutant {
  const mutations = [{ file: 'replica/rest.ts', find, replace }];
  const plan = { directed: 'failuresInRest' } as const;
  return { id, priority: 'P0', title, expected: ['L10'], mutations, plan, hints: [1] };
}

export const RESTS: readonly Mutant[] = [
  inRest(
    'O981',
    'a request that makes no progress wakes nobody',
    'soonMs - Math.max(workSinceMs, this.#heardAtMs) >= this.#patienceMs',
    'soonMs - Math.max(workSinceMs, this.#heardAtMs) >= 100 * this.#patienceMs',
  ),
  inRest(
    'O982',
    'a follower rests on when the heartbeat is overdue',
    '      else this.#wake(true);\n',
    '      else this.#begin(this.#period.ballot, this.#period.beat, limits.restMs);\n',
  ),
  inRest(
    'O983',
    'a resting replica ignores the calls of its peers',
    "const isAlarmed = type === 'wake' || type === 'checkCampaign' || type === 'prepare';",
    'const isAlarmed = false;',
  ),
  inRest(
    'O984',
    'a follower that was woken does not ask the leader itself',
    '    else this.#ask();\n',
    '    else if (this.#heardAtMs < 0 || !hasWaited) this.#ask();\n',
  ),
  inRest(
    'O985',
    'followers learn of a write only from the next heartbeat of the rest',
    'this.#announceAtMs = nowMs + this.#heartbeatMs;',
    'this.#announceAtMs = Infinity;',
  ),
];
