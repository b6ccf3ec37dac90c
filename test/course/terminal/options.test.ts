import { expect, test } from 'vitest';
import { readOptions } from '../../../src/course/terminal/options.ts';

test.each([
  ['many', { type: 'open', fragment: '#/learn/many' }],
  ['sandbox', { type: 'open', fragment: '#/learn/sandbox' }],
  ['runs', { type: 'open', fragment: '#/runs' }],
  ['--save a.html', { type: 'save', fragment: '', file: 'a.html', replaces: false }],
  ['many --print --lang zh', { type: 'print', language: 'zh-CN' }],
  ['one-way --data here', { type: 'demo', name: 'one-way', data: 'here' }],
])('synod learn %s', (line, request) => {
  expect(readOptions(line.split(' '))).toMatchObject(request);
});

test.each([
  ['livelok', 'did you mean livelock?'],
  ['many single', 'only one scenario'],
  ['--print', '--print needs one of these scenarios: single, many'],
  ['many --print --save a', 'cannot be combined'],
  ['lost-leader --print', 'is a live demo'],
  ['many --data here', '--data needs a live demo'],
  ['--lang zh', '--lang needs --print'],
  ['--force', '--force needs --save'],
  ['--save=', 'needs the name of a file'],
])('synod learn %s is refused', (line, problem) => {
  expect(() => readOptions(line.split(' '))).toThrow(problem);
});
