/**
 * Synod in an empty folder, as a user installs it: from the file that `npm pack` makes, and from a
 * git repository, which builds itself.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startChild } from '../../src/dev/processes/child.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { freeBasePort } from '../processes/launcher.ts';

const READY_MS = 60_000;
/** What npm says when it cannot reach its registry. */
const UNREACHABLE = /EAI_AGAIN|ECONNREFUSED|ENOTCACHED|ENOTFOUND|ETIMEDOUT/;

/** Outside of this project, so that nothing is found in its `node_modules`. */
function emptyFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-installed-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

function sh(cwd: string, command: string, variables: NodeJS.ProcessEnv = {}): string {
  // What npm tells its own children would lead npm back to this project.
  const own = Object.entries(process.env).filter(([name]) => !/^(npm_|NODE_|SYNOD_)/i.test(name));
  const env = { ...Object.fromEntries(own), ...variables };
  return execFileSync('sh', ['-euc', command], { cwd, env, encoding: 'utf8' });
}

function failureOf(work: () => unknown): string {
  try {
    work();
    return '';
  } catch (error) {
    return String(error);
  }
}

/** A repository with the files of this checkout as they are now. */
function repository(): string {
  const folder = emptyFolder();
  const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '-z'], {
    encoding: 'utf8',
  });
  for (const file of files.split('\0').filter((name) => name !== '')) {
    mkdirSync(path.dirname(path.join(folder, file)), { recursive: true });
    cpSync(file, path.join(folder, file));
  }
  const author = '-c user.name=test -c user.email=test@localhost';
  sh(folder, `git init -q && git add . && git ${author} commit -qm all`);
  return folder;
}

async function isUsable(folder: string): Promise<void> {
  const port = await freeBasePort();
  const lines: string[] = [];
  // What `npx synod dev` runs. npx itself would not pass a signal on.
  const command = `cd ${folder} && exec node_modules/.bin/synod dev --port ${port}`;
  const cluster = startChild('sh', ['-c', command], { output: (line) => void lines.push(line) });
  onTestFinished(async () => {
    cluster.signal('SIGTERM');
    await cluster.ended;
  });
  const isReady = () => lines.some((line) => line.includes('Ready.')) || undefined;
  await waitFor(isReady, { what: 'cluster of synod dev', limitMs: READY_MS }).catch(
    (error: unknown) => {
      throw new Error(lines.join('\n'), { cause: error });
    },
  );
  const endpoints = [0, 10, 20].map((more) => `http://127.0.0.1:${port + more}`).join(',');
  const synod = (words: string) => sh(folder, `npx synod ${words}`, { SYNOD_ENDPOINTS: endpoints });
  synod('put greeting hello');
  expect(synod('get greeting').trim()).toBe('hello');
  expect(synod('status')).toContain('leader');
  expect(synod('lock migration -- echo held')).toContain('held');

  const seen: string[] = [];
  const watch = `cd ${folder} && exec node_modules/.bin/synod watch greeting --endpoints ${endpoints}`;
  const watcher = startChild('sh', ['-c', watch], { output: (line) => void seen.push(line) });
  const isSeen = async () => {
    synod('put greeting changed');
    return seen.some((line) => line.includes('changed')) || undefined;
  };
  await waitFor(isSeen, { what: 'watch that shows a change', limitMs: READY_MS });
  watcher.signal('SIGTERM');
  await watcher.ended;

  synod('backup today.backup');
  const member = '{"id":1,"peerUrl":"http://127.0.0.1:7601","clientUrl":"http://127.0.0.1:7600"}';
  const settings = `--replica-id 1 --data-dir restored --members '[${member}]'`;
  expect(synod(`restore today.backup ${settings}`)).toContain('into restored');
  expect(sh(folder, 'ls').split('\n')).toContain('data');
}

describe('installed in an empty folder, a cluster starts, takes a write and returns it', () => {
  test('from the file of npm pack, without any other package or script', async () => {
    const folder = emptyFolder();
    execFileSync('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', folder]);
    const install = 'npm install --offline --ignore-scripts --no-audit --no-fund ./synod-*.tgz';
    sh(folder, install, { NODE_ENV: 'production', npm_config_cache: path.join(folder, 'cache') });
    expect(sh(folder, 'ls node_modules').trim()).toBe('synod');
    await isUsable(folder);
  });

  test('from a git repository, which builds itself', async ({ skip }) => {
    const source = repository();
    const folder = emptyFolder();
    const command = `npm install --prefer-offline --no-audit --no-fund git+file://${source}`;
    const failed = failureOf(() => sh(folder, command));
    skip(UNREACHABLE.test(failed), 'the packages to build with cannot be fetched');
    expect(failed).toBe('');
    expect(sh(folder, 'ls node_modules').trim()).toBe('synod');
    await isUsable(folder);
  });
});

test('a checkout accepts an installation without its development packages', () => {
  const folder = repository();
  sh(folder, 'npm ci --omit=dev --no-audit --no-fund');
  expect(sh(folder, 'ls')).not.toContain('dist');
});
