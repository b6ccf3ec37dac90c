/** Clients in the course: the saved round trip, and the stale read without the read bound. */
import { expect, test } from 'vitest';
import { scenarioNamed } from '../../../src/course/catalogue.ts';
import type { Action } from '../../../src/course/engine/run.ts';
import { networkAtStart, sceneAfter } from '../../../src/course/engine/scene.ts';
import { playScript } from '../../../src/course/terminal/script-player.ts';
import { RandomStreams } from '../../harness/simulator/random.ts';

const WRITE =
  'write R2 cat; deliver forward R2 > R1; deliver accept R1 > R2; deliver accepted R1 > R2';
const WRITTEN = "R2 responds: 'cat' is written";
const READS = {
  R1: 'read R1; deliver confirmLeader R1 > R3; deliver leaderConfirmed R3 > R1',
  R3: 'read R3; deliver readIndex R3 > R1; deliver readIndexed R1 > R3',
};

/** The responses to clients in these steps, which begin when R1 leads. */
function responses(steps: string, replicas = 'R1 R2 R3'): readonly string[] {
  const script = `processes ${replicas}; clients; hide heartbeat; campaign R1; deliver rest; ${steps}`;
  const { moments } = playScript(script.replaceAll(';', '\n'), 'en').opened;
  return moments.flatMap(({ response }) => response?.text ?? []);
}

test('at the step that the course links, R2 has responded and the leader does not know', () => {
  const { actions, setting } = scenarioNamed('saved-trip');
  const { log, moments } = sceneAfter(setting, actions.slice(0, 13));
  expect(moments.at(-1)?.response?.text).toBe(WRITTEN);
  expect(log[1]?.cells.map(({ isLearned }) => isLearned)).toEqual([false, true, false]);
});

test.each([
  ['ordinary-read', ['write 2', 'read 2', 'read 2']],
  ['long-way', ['write 4']],
  ['saved-trip', ['write 2', 'read 2']],
])('%s begins with a request, and counts the delays %j', (name, expected) => {
  const { actions, setting } = scenarioNamed(name);
  const { moments } = sceneAfter(setting, actions);
  expect(moments[0]).toMatchObject({ from: 'C', text: "write('cat')" });
  const responses = moments.flatMap(({ response, to }) => (to === 'C' ? (response ?? []) : []));
  expect(responses.map(({ delays, request }) => `${request} ${delays}`)).toEqual(expected);
});

test('the table shows the read bound ahead of what the leader knows, unless the rule is broken', () => {
  const { actions, setting } = scenarioNamed('saved-trip');
  const shown = (...more: readonly Action[]): unknown[] =>
    sceneAfter(setting, [...actions.slice(0, 13), ...more]).tables.map(
      ({ rows }) => rows.find(({ name }) => name === 'read bound')?.value,
    );
  expect(shown()).toEqual(['2', '–', '–']);
  expect(shown({ type: 'break', rule: 'bound' })).toEqual(['1', '–', '–']);
});

test.each(Object.entries(READS))('a read at %s is stale only without the bound', (who, read) => {
  expect(responses(`${WRITE}; break bound; ${read}`)).toEqual([
    WRITTEN,
    `Stale read at ${who}: [] lacks 'cat'`,
  ]);
  for (const write of [WRITE, `break bound; ${WRITE}; tick R1; mend bound`]) {
    expect(responses(`${write}; ${read}`)).toEqual([WRITTEN]);
    expect(responses(`${write}; ${read}; deliver rest`)).toEqual([
      WRITTEN,
      `${who} responds: ['cat']`,
    ]);
  }
});

test('a read that began before the response to a write may lack it', () => {
  expect(responses(READS.R1.replace(';', `; ${WRITE};`))).toEqual([WRITTEN, 'R1 responds: []']);
});

test('a follower of five responds when a third vote reaches it', () => {
  const five = 'R1 R2 R3 R4 R5';
  expect(responses(WRITE, five)).toEqual([]);
  expect(responses(`${WRITE}; deliver accept R1 > R3; deliver accepted R3 > R2`, five)).toEqual([
    WRITTEN,
  ]);
});

test('a write is executed once, and not mistaken for another of the same word', () => {
  const writes = 'write R2 cat; drop forward R2 > R1; write R3 cat; duplicate forward R3 > R1';
  expect(responses(`${writes}; deliver rest; read R2; deliver rest`)).toEqual([
    "R3 responds: 'cat' is written",
    "R2 responds: ['cat']",
  ]);
});

test('a crash ends the open requests, and a read without a leader fails', () => {
  expect(responses('write R2 cat; read R2; crash R2; restart R2; read R2; deliver rest')).toEqual([
    'R2 responds: no leader',
  ]);
});

test('a run without clients has no requests and no read bound', () => {
  const { ignored } = sceneAfter({ actors: ['R1', 'R2', 'R3'] }, [
    { type: 'read', who: 'R1' },
    { type: 'break', rule: 'bound' },
  ]);
  expect(ignored).toEqual([0, 1]);
});

test.each([false, true])('random play finds a stale read if the bound is off: %s', (isOff) => {
  const { actions, setting } = scenarioNamed('saved-trip');
  const random = new RandomStreams(1).of('plan');
  const reasons = new Set<string>();
  for (let run = 0; run < 30; run += 1) {
    const network = networkAtStart(setting, 'en');
    for (const action of actions.slice(0, 13)) network.apply(action, 0);
    if (isOff) network.apply({ type: 'break', rule: 'bound' }, 0);
    for (let step = 0; step < 60; step += 1) {
      const kinds =
        step % 10 === 9 ? /^(campaign|crash|restart)$/ : /^(deliver|duplicate|read|write|restart)$/;
      const action = random.pick(network.scene([]).possible.filter(({ type }) => kinds.test(type)));
      network.apply(action.type === 'write' ? { ...action, value: `w${step}` } : action, step);
    }
    for (const { why } of network.moments) reasons.add(why.name);
  }
  expect([...reasons]).toEqual(expect.arrayContaining(['readIsServed', 'forwardFails']));
  expect(reasons).not.toContain('stopsItself');
  expect(reasons.has('readIsStale')).toBe(isOff);
});
