/** `synod` with a program that starts a worker, with or without a terminal. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { shellCommand } from '../../src/client/shell-words.ts';
import { connect } from '../../src/client/client.ts';
import { makeFolder } from '../support/pipe.ts';
import { MAIN } from './synod-command.ts';
import { eventually } from '../support/until.ts';

const WORKER = `[ "$1" = stubborn ] && trap '' TERM INT
echo $$ > worker.new; mv worker.new worker.pid
exec sleep 100`;

/** As `ps` shows it: `S` sleeps, `T` is suspended. Empty if it has ended. */
export function stateOf(pid: number): string {
  const file = `/proc/${pid}/stat`;
  try {
    return /\) ([^Z]) /.exec(readFileSync(file, 'utf8'))?.[1] ?? '';
  } catch {
    return '';
  }
}

/** `line` is for `sh -c`, and runs `sh worker`. */
export async function startJob(
  url: string,
  words: readonly string[],
  line: string,
  isTerminal = false,
) {
  const cwd = makeFolder();
  const read = (name: string): number => Number(readFileSync(path.join(cwd, name), 'utf8'));
  writeFileSync(path.join(cwd, 'worker'), WORKER);
  const synod = shellCommand([process.execPath, MAIN, ...words, '--', 'sh', '-c', line]);
  // The terminal stays, so that its end does not end the worker.
  const script = `sh -c ${shellCommand([`echo $$ > synod.pid; exec ${synod}`])}; echo "status $?"`;
  const options = { cwd, env: { ...process.env, SYNOD_ENDPOINTS: url, SHELL: '/bin/sh' } };
  const child = isTerminal
    ? spawn('script', ['-qec', `trap : INT; ${script}; read line`, '/dev/null'], options)
    : spawn('sh', ['-c', script], options);
  const closed = once(child, 'exit');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  await eventually(
    () => existsSync(path.join(cwd, 'worker.pid')) && read('worker.pid') > 0,
    'a worker',
  );
  const [pid, worker] = [read('synod.pid'), read('worker.pid')];
  onTestFinished(async () => {
    for (const one of [pid, worker]) if (stateOf(one) !== '') process.kill(one, 'SIGKILL');
    child.kill('SIGKILL');
    await closed;
  });
  const printed = (text: string) => eventually(() => output.includes(text), text);
  return { pid, worker, printed, type: (text: string) => void child.stdin.write(text) };
}

/** Takes the lock away from its holder. */
export async function revokeLock(url: string, name: string): Promise<void> {
  await using store = connect(url);
  const { items } = JSON.parse((await store.request('GET', '/v1/leases')).text);
  const { id } = items.find(({ lock }: { lock?: string }) => lock === name);
  await store.request('DELETE', `/v1/leases/${id}`);
}
