/** Right and wrong repairs of the labs, as edits of the given files. */
import { readFileSync } from 'node:fs';
import { type Lab, LABS } from '../../../src/course/labs.ts';

export type Edit = readonly [find: string, replace: string];

export function labOf(number: number): Lab {
  const lab = LABS[number - 1];
  if (lab === undefined) throw new Error(`there is no lab ${number}`);
  return lab;
}

export function edited(number: number, edits: readonly Edit[]): string {
  let source = readFileSync(`src/course/labs/exercises/${labOf(number).file}`, 'utf8');
  for (const [find, replace] of edits) {
    if (!source.includes(find)) throw new Error(`lab ${number} does not contain ${find}`);
    source = source.replace(find, replace);
  }
  return source;
}

const before = (find: string, code: string): Edit => [find, `${code} ${find}`];

const VOTE = 'this.accepted = { ballot, value };';
const refusesIf = (condition: string): Edit => ['ballot !== this.promised', condition];
const REFUSES_LOWER = refusesIf('ballot < this.promised');
const RAISES = before(VOTE, 'this.promised = ballot;');

const SAVE = 'this.disk.write({ promised: this.promised, accepted: this.accepted });';
const SAVES_PROMISE = before("return { type: 'promise'", SAVE);
const SAVES_VOTE = before("return { type: 'accepted'", SAVE);
const LOADS = before('this.disk = disk;', 'Object.assign(this, disk.read());');

export const proposes = (value: string): Edit => [
  'return this.value;',
  `const votes = [...this.promises.values()].flatMap((p) => p.accepted ?? []); return ${value};`,
];
export const HIGHEST = 'votes.sort((a, b) => b.ballot - a.ballot)[0]?.value ?? this.value';

const ignores = (condition: string): Edit =>
  before('this.promises.push', `if (${condition}) return;`);
const MATCHES = ignores('promise.ballot !== this.ballot');
const COUNTS_ONCE = ignores('this.promises.some(({ from }) => from === promise.from)');

const BY_BALLOT: readonly Edit[] = [
  ['get(vote.value', 'get(vote.ballot'],
  ['set(vote.value', 'set(vote.ballot'],
];
const CLEARS = before(
  'const voters',
  'if (vote.ballot !== this.last) this.voters.clear(); this.last = vote.ballot;',
);
const majority = (size: string): Edit => ['Math.floor(acceptors / 2) + 1', size];

export const RIGHT: readonly (readonly [lab: number, name: string, readonly Edit[]])[] = [
  [1, 'accepting raises the promise', [REFUSES_LOWER, RAISES]],
  [
    1,
    'it keeps its highest vote instead',
    [REFUSES_LOWER, before(VOTE, 'if (ballot > (this.accepted?.ballot ?? 0))')],
  ],
  [
    1,
    'it ignores a repeated prepare',
    [before('if (ballot <', 'if (ballot <= this.promised) return;'), REFUSES_LOWER, RAISES],
  ],
  [2, 'it saves and loads both', [SAVES_PROMISE, SAVES_VOTE, LOADS]],
  [3, 'it takes the highest vote', [proposes(HIGHEST)]],
  [3, 'it adopts that value for later ballots', [proposes(`this.value = ${HIGHEST}`)]],
  [4, 'it checks the ballot and the sender', [MATCHES, COUNTS_ONCE]],
  [5, 'it counts by ballot', BY_BALLOT],
  [
    5,
    'it counts only the highest ballot',
    [before('const voters', 'if (vote.ballot < this.last) return;'), CLEARS],
  ],
];

export const WRONG: readonly (readonly [
  lab: number,
  name: string,
  readonly Edit[],
  explanation: string,
])[] = [
  [1, 'it refuses every accept', [refusesIf('true')], 'refused accept'],
  [1, 'it refuses every prepare', [['ballot < this.promised', 'true']], 'refused prepare'],
  [1, 'it accepts everything', [refusesIf('false'), RAISES], 'after it had promised'],
  [1, 'it refuses the promised ballot', [refusesIf('ballot <= this.promised')], 'refused accept'],
  [1, 'a late accept replaces a higher vote', [REFUSES_LOWER], 'its highest vote is'],
  [
    1,
    'it votes only once',
    [refusesIf('ballot < this.promised || this.accepted'), RAISES],
    'refused accept',
  ],
  [2, 'it never reads', [SAVES_PROMISE, SAVES_VOTE], 'reported no vote'],
  [2, 'it saves only when it votes', [SAVES_VOTE, LOADS], 'after it had promised'],
  [2, 'it saves only when it promises', [SAVES_PROMISE, LOADS], 'reported no vote'],
  [2, 'it saves before the change', [SAVES_PROMISE, before(VOTE, SAVE), LOADS], 'reported no vote'],
  [
    2,
    'it saves to a variable',
    [
      SAVES_PROMISE,
      SAVES_VOTE,
      before('export class', 'let saved;'),
      before('this.disk = disk;', 'disk = { read: () => saved, write: (r) => (saved = r) };'),
      LOADS,
    ],
    'reported no vote',
  ],
  [
    2,
    'it refuses everything after a restart',
    [SAVES_PROMISE, before('this.disk = disk;', 'if (disk.read()) this.promised = Infinity;')],
    'refused prepare',
  ],
  [3, 'it takes the first vote', [proposes('votes[0]?.value ?? this.value')], 'It must propose'],
  [3, 'it takes the last vote', [proposes('votes.at(-1)?.value ?? this.value')], 'It must propose'],
  [
    3,
    'it takes the highest value',
    [proposes('votes.map((v) => v.value).sort().at(-1) ?? this.value')],
    'It must propose',
  ],
  [
    3,
    'it prefers a value with two votes',
    [
      proposes(
        `votes.find((a) => votes.some((b) => a !== b && a.value === b.value))?.value ?? ${HIGHEST}`,
      ),
    ],
    'It must propose',
  ],
  [
    3,
    'it sorts ballots as text',
    [proposes(HIGHEST), ['b.ballot - a.ballot', 'String(b.ballot).localeCompare(a.ballot)']],
    'It must propose',
  ],
  [
    3,
    'it gives up when it sees a vote',
    [proposes('votes.length > 0 ? undefined : this.value')],
    'proposed nothing',
  ],
  [3, 'everybody proposes a constant', [proposes("'cat'")], 'not its own value'],
  [
    3,
    'it changes its mind',
    [proposes(HIGHEST), ['this.hasProposed = true;', '']],
    'proposed both',
  ],
  [4, 'it checks only the ballot', [MATCHES], 'only 1 of 3'],
  [4, 'it checks only the sender', [COUNTS_ONCE], 'only 1 of 3'],
  [4, 'it waits for everybody', [MATCHES, COUNTS_ONCE, majority('acceptors')], 'proposed nothing'],
  [4, 'half is enough', [MATCHES, COUNTS_ONCE, majority('acceptors / 2')], 'only 2 of 4'],
  [5, 'it never learns', [majority('Infinity')], 'announced nothing'],
  [
    5,
    'it counts copies',
    [...BY_BALLOT, ['add(vote.from)', 'add(vote)']],
    'without votes from a majority',
  ],
  [5, 'a late vote resets the count', [CLEARS], 'announced nothing'],
];

/** Code that keeps lab 3 from ending normally, and the text before which it is inserted. */
export const RUNAWAYS: readonly (readonly [find: string, code: string, explanation: RegExp])[] = [
  ['return this.value;', 'for (;;);', />> +5 .*promise\(1\).*endless loop/s],
  ['export class', 'for (;;);', /endless loop/],
  ['return this.value;', 'for (const all = []; ; ) all.push(Array(1e5).fill(0));', /endless loop/],
  ['return this.value;', 'process.exit(0);', /ended before the test was over/],
  ['return this.value;', 'setInterval(() => {}, 1000);', /TWO VALUES/],
];
