/** The help of each command, and how it refuses a wrong option. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';

const COMMANDS = [
  'src/main',
  ...['cluster', 'fault', 'links', 'draw-secret', 'damage-data'].map((name) => `scripts/${name}`),
  ...readdirSync('scripts')
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `scripts/${path.basename(name, '.ts')}`),
];
function run(command: string, ...args: readonly string[]) {
  const file = path.resolve('dist', `${command}.js`);
  return spawnSync(process.execPath, [file, ...args], { encoding: 'utf8', timeout: 60_000 });
}

test.each(COMMANDS)('%s prints its options with --help', (command) => {
  const { status, stderr, stdout } = run(command, '--help');
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(stdout).toMatch(/^usage: /i);
  expect(stdout).toContain('--');
});

test.each(COMMANDS)('%s ends quietly if its reader has left, as `head` does', async (command) => {
  const child = spawn(process.execPath, [path.resolve('dist', `${command}.js`), '--help']);
  child.stdout.destroy();
  const [stderr, [status]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});

test.each(COMMANDS)('%s refuses an unknown option, and suggests the nearest one', (command) => {
  const { status, stderr, stdout } = run(command, '--hlep');
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
  expect(stderr).toContain('did you mean --help?');
});

function check(change: object) {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-check-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const dataDir = path.join(folder, 'data');
  const members = [{ id: 1, peerUrl: 'http://a:1', clientUrl: 'http://a:2' }];
  const file = path.join(folder, 'config.json');
  writeFileSync(file, JSON.stringify({ replicaId: 1, dataDir, members, ...change }));
  const { status, stderr, stdout } = run('src/main', '--config', file, '--check');
  expect(existsSync(dataDir)).toBe(false);
  return { status, stderr: stderr.replaceAll(file, 'FILE'), stdout };
}

describe('--check', () => {
  test('ends with status 0 if the configuration is correct', () => {
    const stdout = 'the configuration of replica 1 is valid\n';
    expect(check({})).toEqual({ status: 0, stderr: '', stdout });
  });

  test('ends with status 2 and lists all mistakes', () => {
    expect(check({ replicaId: 2, log: { levle: 'info' } })).toEqual({
      status: 2,
      stderr:
        'configuration: log.levle (in FILE): unknown setting; did you mean log.level?\n' +
        'configuration: members (in FILE): must include this replica, 2\n',
      stdout: '',
    });
  });
});

describe('a restore', () => {
  test.each([
    [['--config', 'config/replica-1.json'], '--file: name the backup'],
    [['--config', 'config/replica-1.json', '--file'], '--file needs a value'],
    [['--config', 'config/replica-1.json', '--fiel', 'x'], 'did you mean --file?'],
    [['--config', 'config/replica-1.json', '--file', 'x', '--check'], 'only work with npm start'],
    [['--file', 'x'], 'replicaId: is required'],
  ])('%j is refused', (args, problem) => {
    const { status, stderr } = run('src/cli/main', 'restore', ...args);
    expect([status, stderr]).toEqual([2, expect.stringContaining(problem)]);
  });
});
