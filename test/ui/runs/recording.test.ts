import { readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { spokenSentence } from '../../../src/ui/diagram/spoken.ts';
import { Cursor } from '../../../src/ui/runs/cursor.ts';
import { excerptOf, stepsAround } from '../../../src/ui/runs/excerpt.ts';
import { FIRST_FILTER, shownSteps } from '../../../src/ui/runs/filter.ts';
import { STEP_WORDS } from '../../../src/ui/runs/step-words.ts';
import { readTrace } from '../../../src/ui/runs/trace-reader.ts';
import { runCase } from '../../harness/simulator/case.ts';
import { formatTrace, traceFileOf } from '../../harness/simulator/trace/trace-file.ts';

function fileOf(events: readonly object[], change: object = {}): string {
  const header = {
    format: 'synod-trace',
    version: 1,
    case: { seed: 7 },
    events: events.length,
    ...change,
  };
  return [header, ...events.map((event, atMs) => ({ atMs, ...event }))]
    .map((line) => JSON.stringify(line))
    .join('\n');
}

const read = (text: string) => readTrace(new Blob([text]));
const readSample = () => read(readFileSync('src/ui/runs/sample-run.jsonl', 'utf8'));
const at = (replica: number, what: string, more = {}) => ({
  type: 'replica',
  replica,
  what,
  text: '',
  ...more,
});
const accept = (message: number, slot: number) => ({
  type: 'sent',
  message,
  from: 1,
  to: 2,
  body: { type: 'accept', ballot: '1.1', slot },
});

const status = (replica: number, role: string, promised: string) => ({
  type: 'status',
  replica,
  role,
  promised,
  chosenUpTo: 0,
  appliedUpTo: 0,
});

const RUN = fileOf([
  at(1, 'role', { role: 'leader', ballot: '1.1' }),
  accept(1, 5),
  { type: 'delivered', message: 1, repeated: false },
  at(2, 'durable', { ballot: '1.1', slot: 5, command: 'put 键' }),
  at(2, 'crash'),
  { type: 'lost', message: 1, why: 'down' },
  accept(2, 50),
  { type: 'violation', invariant: 'I6', text: 'durable before send' },
]);

describe('a trace', () => {
  test('has the state after each step', async () => {
    const { faults, steps, violations } = await read(RUN);
    expect(steps.slice(1, 4).map(({ state }) => state.replicas['R2'])).toEqual([
      undefined,
      { vote: '1.1 #5' },
      { vote: '1.1 #5', life: 'down' },
    ]);
    expect({ faults, violations }).toEqual({ faults: [3], violations: [5] });
  });

  test('ends with the messages that never arrived', async () => {
    expect((await read(RUN)).steps.slice(6)).toMatchObject([
      { text: 'accept(1.1, slot 50)', end: 'under way' },
    ]);
  });

  test('may have a BOM, CRLF and empty lines', async () => {
    expect(await read(`\uFEFF${RUN.replaceAll('\n', '\r\n\r\n')}`)).toEqual(await read(RUN));
  });

  test('keeps a character that spans two pieces of the file', async () => {
    const text = '键'.repeat(800_000);
    const { steps } = await read(fileOf([at(1, 'report', { text })]));
    expect(steps[0]?.text === text).toBe(true);
  });

  test.each([
    ['The file is empty', '\n'],
    ['This is not a trace', '<!doctype html>'],
    ['This is not a trace', 'null'],
    ['format version 2', fileOf([], { version: 2 })],
    ['no events', fileOf([])],
    ['Record a shorter run', fileOf([], { events: 1e9 })],
    ['has 7 events, but its first line announces 8', RUN.replace(/\n.*$/, '')],
    ['Line 9 cannot be read. It is not a complete JSON object', RUN.slice(0, -5)],
    ['Line 2 cannot be read. "slot" is missing', fileOf([at(1, 'applied')])],
    ['"type" is missing or not valid', fileOf([{ type: 'other' }])],
    ['Message 4 was never sent', fileOf([{ type: 'delivered', message: 4 }])],
    ['before that of the line above', fileOf([at(1, 'boot', { atMs: 9 }), at(2, 'boot')])],
    ['at most 64 replicas', fileOf(Array.from({ length: 65 }, (_, id) => at(id, 'boot')))],
  ])('is refused: %s', async (problem, text) => {
    await expect(read(text)).rejects.toThrow(problem);
  });
});

test.each([
  [{ search: 'SLOT 5' }, [1, 2, 4, 5]],
  [{ search: 'accept(' }, [1, 4, 5, 6]],
  [{ search: '键' }, [2, 5]],
  [{ search: ' slot  5 ' }, [1, 2, 4, 5]],
  [{ search: 'saves its vote' }, [2, 5]],
  [{ search: 'election' }, [0, 5]],
  [{ search: '0.0040 s' }, [3, 5]],
  [{ lane: 'R1' }, [0, 1, 4, 5, 6]],
  [{ hidden: ['message', 'fault'] as const }, [0, 2, 5]],
])('the filter %o leaves %j', async (filter, shown) => {
  const { steps } = await read(RUN);
  expect(shownSteps(steps, { ...FIRST_FILTER, ...filter }, STEP_WORDS.en)).toEqual(shown);
});

test.each([
  ['崩溃', [3, 5]],
  ['已停止', [3, 4, 5]],
  ['槽位5', [1, 2, 4, 5]],
  ['槽位 ５　', [1, 2, 4, 5]],
  ['slot 50', [5, 6]],
])('a search for %s in Chinese leaves %j', async (search, shown) => {
  const { steps } = await read(RUN);
  expect(shownSteps(steps, { ...FIRST_FILTER, search }, STEP_WORDS['zh-CN'])).toEqual(shown);
});

test.each(Object.entries(STEP_WORDS))('each text of a row finds it, in %s', async (_, words) => {
  const recording = await readSample();
  const missed = recording.steps.flatMap((step, index) => {
    const {
      facts = [],
      mark,
      reason,
      text,
      time,
    } = excerptOf(recording, [index], words).events.at(-1) ?? {};
    return [
      text?.replace(/^[▲★]/, ''),
      reason?.replace(/\(→.*/, ''),
      mark?.text,
      time,
      ...facts,
    ].filter(
      (search = '') =>
        shownSteps([step], { ...FIRST_FILTER, hidden: [], search }, words).length === 0,
    );
  });
  expect(missed).toEqual([]);
});

test.each([
  ['follower', '跟随者'],
  ['candidate 1.2', '候选者 1.2'],
  ['R3 leader 2.3', 'R3 领导者 2.3'],
  ['a quorum promised', '已获得多数派的承诺'],
  ['on disk', '已写入磁盘'],
])('a search for %s finds the same steps as %s', async (english, chinese) => {
  const { steps } = await readSample();
  const found = shownSteps(steps, { ...FIRST_FILTER, search: english }, STEP_WORDS.en);
  expect(found).not.toEqual([]);
  expect(shownSteps(steps, { ...FIRST_FILTER, search: chinese }, STEP_WORDS['zh-CN'])).toEqual(
    found,
  );
});

test('what the replicas do in the sample is shown in Chinese', async () => {
  const { steps } = await readSample();
  const shown = steps
    .filter(({ kind }) => ['role', 'storage', 'fault'].includes(kind))
    .flatMap(({ detail = '', text, topic }) => (topic === 'voted' ? [text] : [text, detail]))
    .map(STEP_WORDS['zh-CN'].recorded);
  expect(shown.filter((text) => /[a-z]/.test(text))).toEqual([]);
});

test('the sample says why a higher ballot is refused', async () => {
  const { steps } = await readSample();
  const refused = steps.filter(({ topic }) => topic === 'rejected');
  expect(refused.slice(-2).map(STEP_WORDS.en.sentence)).toEqual([
    'R3 refuses ballot 1.2 of R2. It has promised a higher one, 2.3.',
    'R1 refuses ballot 2.3 of R3. It has just promised 1.2, and gives that candidate time to win. Refusing even a higher ballot is safe, and keeps leadership stable.',
  ]);
});

const follows = at(1, 'role', { role: 'follower', ballot: '9.2', text: 'heard a leader' });

test.each([
  ['a higher one, 11.2', '更大的编号 11.2', '11.2', follows],
  [
    'is the leader itself',
    '自己就是领导者',
    '9.1',
    at(1, 'role', { role: 'leader', ballot: '9.1' }),
  ],
  ['heard from its leader', '领导者的消息', '9.2', follows],
  ['just promised 9.2', '刚承诺了 9.2', '9.2', at(1, 'durable', { ballot: '9.2' })],
  ['just started', '刚刚启动', '9.2', at(1, 'boot')],
  ['still waits', '还在等', '9.1', at(1, 'durable', { ballot: '9.1' })],
])(
  'a refusal gives the reason of when it was sent: %s',
  async (english, chinese, promised, before) => {
    const body = { type: 'rejected', ballot: '10.3', promised };
    const { steps } = await read(
      fileOf([
        before,
        { type: 'sent', message: 1, from: 1, to: 3, body },
        at(1, 'role', { role: 'candidate', ballot: '12.1' }),
        { type: 'delivered', message: 1 },
      ]),
    );
    expect(steps.map(STEP_WORDS.en.sentence).at(-1)).toContain(english);
    expect(steps.map(STEP_WORDS['zh-CN'].sentence).at(-1)).toContain(chinese);
  },
);

test.each(['R1 starts.', 'R1 starts。', 'R1 starts'])(
  '"%s" is spoken with one full stop',
  (text) => {
    expect(spokenSentence(['0.1 s', text, undefined])).toBe('0.1 s, R1 starts. ');
  },
);

test('a long search lets other work run, and a newer one replaces it', async () => {
  const cursor = new Cursor(
    await read(fileOf(Array.from({ length: 12_000 }, (_, slot) => at(1, 'applied', { slot })))),
  );
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 100));
  onTestFinished(() => clock.mockRestore());
  const search = (text: string) => {
    cursor.filter.value = { ...FIRST_FILTER, search: text };
    return cursor.search(STEP_WORDS.en);
  };
  const abandon = search('slot 1');
  abandon();
  search('slot 11999');
  expect(cursor.isSearching.value).toBe(true);
  const results: (readonly number[])[] = [];
  cursor.shown.subscribe((shown) => results.push(shown));
  await expect.poll(() => cursor.isSearching.value).toBe(false);
  expect(results.slice(1)).toEqual([[11_999]]);
});

test('an election is a new leader or a new ballot, and not a leader that reports again', async () => {
  const events = [
    status(1, 'leader', '1.1'),
    status(1, 'leader', '1.1'),
    { type: 'silent', replica: 1 },
    status(1, 'leader', '1.1'),
    status(2, 'follower', '1.1'),
    status(2, 'leader', '2.2'),
    status(2, 'leader', '3.2'),
  ];
  expect((await read(fileOf(events))).elections).toEqual([0, 5, 6]);
});

test('each step has a sentence, which says what became of a message', async () => {
  const { steps } = await read(RUN.replace('"slot":5}', '"slot":5,"command":"noop 1.1"}'));
  expect(steps.slice(1, 6).map(STEP_WORDS.en.sentence)).toEqual([
    'R1 asks R2 to accept an empty command for slot 5.',
    'R2 saves its vote for slot 5 to disk.',
    'R2 crashes.',
    'R1 asks R2 to accept an empty command for slot 5, but the receiver is down.',
    'The check "I6" fails here.',
  ]);
});

test('the sentences cover what the simulator records, in both languages', async () => {
  const cases = [1, 2, 3, 4, 5, 6].map((seed) => ({ seed, replicas: 3 }));
  const traces = cases.map((tried) =>
    formatTrace(traceFileOf(tried, runCase({ ...tried, isRecording: true, untilEvents: 1_500 }))),
  );
  const steps = (await Promise.all(traces.map(read))).flatMap((run) => run.steps);
  expect(new Set(steps.map(({ topic }) => topic)).size).toBeGreaterThan(30);
  const unclear = /the message "|undefined|""|  | [.,]|^ /;
  const english = new Set(steps.map(STEP_WORDS.en.sentence));
  expect([...english].filter((text) => unclear.test(text))).toEqual([]);
  const chinese = steps.map(STEP_WORDS['zh-CN'].sentence);
  expect(chinese.filter((text) => !/\p{Script=Han}.*。$/su.test(text))).toEqual([]);
});

test('the drawing shows that a replica is down, even without its crash', async () => {
  expect(excerptOf(await read(RUN), [0, 4], STEP_WORDS.en).events).toMatchObject([
    { text: '★ R1 wins the election, and leads with ballot 1.1.' },
    { on: 'R2', text: '(R2: down)', becomes: 'down' },
    { end: 'lost', reason: 'the receiver is down (→ R2)', sentAt: 0 },
  ]);
});

test('the drawing has few rows, and the current step even if it is filtered out', () => {
  const around = stepsAround(
    Array.from({ length: 10_000 }, (_, half) => 2 * half),
    5001,
  );
  expect(around).toHaveLength(91);
  expect(around.join()).toContain('5000,5001,5002');
});
