/** `synod exec` with real programs. Its rules are in test/cli/heavy/supervisor.test.ts. */
import { expect, test } from 'vitest';
import { until } from '../support/until.ts';
import { configFolders, LIMIT_MS } from '../processes/config-folder.ts';

const { open } = configFolders();

test('exec passes the keys on, and restarts its program only for variables that it can use', async () => {
  const { putAll, run, shows, start, store } = open();
  await putAll({ 'g/db/host': 'one', 'h/db/host': 'two $(x)' });
  const both = 'exec --prefix g/ --prefix h/ --upper -- sh -c';
  expect(await run(both, 'echo "$DB_HOST"; exit 3')).toMatchObject({
    status: 3,
    stdout: 'two $(x)\n',
  });
  const exec = start(
    'exec --prefix g/ --restart --spread 0s -- sh -c',
    'trap "echo stop >> log; exit 5" TERM; echo $db_host >> log; sleep 600 & wait',
  );
  await shows('log', 'one\n');
  await putAll({ 'g/db/host': 'unused', 'g/LD_PRELOAD': '/tmp/x.so' });
  await exec.printed('would set LD_PRELOAD');
  await store.put('g/db/host', 'next');
  await store.delete('g/LD_PRELOAD');
  await shows('log', 'one\nstop\nnext\n');
  exec.signal('SIGTERM');
  expect((await exec.ended).status).toBe(5);
});

test('a signal that the program survives reaches only it, and later restarts still work', async () => {
  const { read, shows, start, store } = open();
  await store.put('j/v', '1');
  const master = `const log = (text) => fs.appendFileSync('log', text + '\\n');
    const worker = child_process.spawn('sleep', ['600']);
    worker.on('exit', (_, signal) => signal === 'SIGTERM' || log('worker died'));
    for (const name of ['SIGHUP', 'SIGUSR2', 'SIGWINCH', 'SIGQUIT']) process.on(name, () => log(name));
    log(process.env.v);`;
  const exec = start(
    'exec --prefix j/ --restart --spread 0s --grace 1s --',
    process.execPath,
    '-e',
    master,
  );
  await shows('log', '1\n');
  for (const signal of ['SIGHUP', 'SIGUSR2', 'SIGWINCH', 'SIGQUIT'] as const) {
    exec.signal(signal);
    await until(() => read('log').includes(signal), LIMIT_MS);
  }
  await store.put('j/v', '2');
  await until(() => read('log').endsWith('\n2\n'), LIMIT_MS);
  expect(read('log')).toBe('1\nSIGHUP\nSIGUSR2\nSIGWINCH\nSIGQUIT\n2\n');
});

test.each([
  ['directly', []],
  ['in a shell', ['sh', '-c', '"$0" "$@"; echo']],
])('a server that runs %s stops its own workers', async (_, wrapper) => {
  const { read, shows, start, store } = open();
  await store.put('w/v', '1');
  const server = `const log = (text) => fs.appendFileSync('log', text + '\\n');
    const worker = child_process.spawn('cat');
    worker.on('exit', (_, signal) => log(signal ?? 'drained'));
    process.on('SIGTERM', () => setTimeout(() => worker.stdin.end(), 500));
    log('up');`;
  const exec = start('exec --prefix w/ --', ...wrapper, process.execPath, '-e', server);
  await shows('log', 'up\n');
  exec.signal('SIGTERM');
  await exec.ended;
  expect(read('log')).toBe('up\ndrained\n');
});

test.each([
  ['waits for a slow stop', '', '1\ndrained\n2\n'],
  ['kills after --grace', ' --grace 300ms', '1\n2\n'],
])('a restart %s', async (name, grace, log) => {
  const { read, shows, start, store } = open();
  const prefix = name.replaceAll(' ', '');
  await store.put(`${prefix}/v`, '1');
  const server = `const log = (text) => fs.appendFileSync('log', text + '\\n');
    const stop = () => (log('drained'), process.exit());
    process.on('SIGTERM', () => setTimeout(stop, process.env.v === '1' ? 6000 : 0));
    setInterval(() => {}, 1000);
    log(process.env.v);`;
  const line = `exec --prefix ${prefix}/ --restart --spread 0s${grace} --`;
  start(line, process.execPath, '-e', server);
  await shows('log', '1\n');
  await store.put(`${prefix}/v`, '2');
  await until(() => read('log').endsWith('2\n'), LIMIT_MS);
  expect(read('log')).toBe(log);
});

const PICKY = 'echo $v >> log; [ $v != bad ] && exec sleep 600';

test('a program that fails after a change goes back, until the keys change again', async () => {
  const { shows, start, store } = open();
  await store.put('b/v', 'good');
  const exec = start('exec --prefix b/ --restart --spread 0s -- sh -c', PICKY);
  await shows('log', 'good\n');
  await store.put('b/v', 'bad');
  await exec.printed('going back to the variables of revision');
  await shows('log', 'good\nbad\ngood\n');
  await store.put('b/v', 'better');
  await shows('log', 'good\nbad\ngood\nbetter\n');
  exec.signal('SIGTERM');
  expect((await exec.ended).status).toBe(143);
});

test('variables that fail the check never reach the program', async () => {
  const { run, shows, start, store } = open();
  await store.put('c/v', 'good');
  const check = ['--check', '[ $v != bad ]', '--', 'sh', '-c', PICKY];
  const exec = start('exec --prefix c/ --restart --spread 0s', ...check);
  await shows('log', 'good\n');
  await store.put('c/v', 'bad');
  await exec.printed('the check failed with status 1');
  expect((await run('exec --prefix c/', ...check)).status).toBe(1);
  await store.put('c/v', 'better');
  await shows('log', 'good\nbetter\n');
});

test('a fleet does not restart at one moment', async () => {
  const { read, start, store } = open();
  await store.put('f/v', '1');
  const times = () => read('2').split('\n').filter(Boolean).map(Number);
  const program = 'date +%s%3N >> $v; exec sleep 600';
  for (let i = 0; i < 8; i++) start('exec --prefix f/ --restart -- sh -c', program);
  await until(() => read('1').split('\n').length === 9, LIMIT_MS);
  await store.put('f/v', '2');
  await until(() => times().length === 8, LIMIT_MS);
  // Eight random times in 5 s are closer than this once in a million runs.
  expect(Math.max(...times()) - Math.min(...times())).toBeGreaterThan(500);
});
