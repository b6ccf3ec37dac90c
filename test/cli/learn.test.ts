import { expect, test } from 'vitest';
import { type LearnOptions, listScenarios, requestOf } from '../../src/cli/learn.ts';
import { parsedCommand } from './parsed-command.ts';

function read(line: string) {
  const learn = parsedCommand(['learn', ...line.split(' ')]);
  return requestOf(learn.args[0], learn.opts<LearnOptions>());
}

test.each([
  ['many', { type: 'open', fragment: '#/learn/many' }],
  ['sandbox', { type: 'open', fragment: '#/learn/sandbox' }],
  ['sandbox-log', { type: 'open', fragment: '#/learn/sandbox-log?step=0' }],
  ['runs', { type: 'open', fragment: '#/runs' }],
  ['--save a.html', { type: 'save', fragment: '', file: 'a.html', replaces: false }],
  ['many --print --lang zh', { type: 'print', language: 'zh-CN' }],
  ['one-way --data here', { type: 'demo', name: 'one-way', data: 'here' }],
])('synod learn %s', (line, request) => {
  expect(read(line)).toMatchObject(request);
});

test('the help tells the two sandboxes apart', () => {
  let help = '';
  const command = parsedCommand(['learn']);
  listScenarios(command);
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  expect(help).toMatch(/sandbox +five running machines/);
  expect(help).toMatch(/sandbox-log +By hand: a log/);
});

test.each([
  ['livelok', 'did you mean livelock?'],
  ['many single', '"single" would be ignored'],
  ['--print', '--print needs one of these scenarios: single, many'],
  ['many --print --save a', 'cannot be combined'],
  ['lost-leader --print', 'is a live demo'],
  ['many --data here', '--data needs a live demo'],
  ['--lang zh', '--lang needs --print'],
  ['--force', '--force needs --save'],
  ['--save=', '--save is empty'],
])('synod learn %s is refused', (line, problem) => {
  expect(() => read(line)).toThrow(problem);
});
