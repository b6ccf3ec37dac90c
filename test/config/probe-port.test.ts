import { expect, test } from 'vitest';
import { settingsIn } from '../../src/config/flags.ts';
import { loadConfig } from '../../src/config/config.ts';

test.each([
  ['--listen-probe-port 7600', '7600 is already the client port'],
  ['--listen-probe-port 7601', '7601 is already the peer port'],
  ['--listen-probe-port 2379 --listen-etcd-port 2379', '2379 is already the etcd port'],
  ['--listen-probe-host ::', 'is needed'],
  ['--listen-probe-open=true', 'is needed'],
])('the probe port needs a number of its own: %s', (flags, problem) => {
  const argv = ['--config', 'config/replica-1.json', ...flags.split(' ')];
  expect(loadConfig({ flags: settingsIn(argv), env: {} })).toEqual({
    type: 'refused',
    problems: [expect.stringMatching(`listen.probe.port.*${problem}`)],
  });
});
