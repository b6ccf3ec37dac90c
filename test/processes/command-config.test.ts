/** `synod diff`, `apply` and `render` against a real replica with access control. */
import fs from 'node:fs';
import { expect, test } from 'vitest';
import { until } from '../support/until.ts';
import { configFolders, LIMIT_MS, TOKEN } from './config-folder.ts';

const { cluster, open } = configFolders();

const failure = (status: number, text: string) => ({
  status,
  stderr: expect.stringContaining(text),
});

test('apply writes what diff shows, in one revision that its undo reverses', async () => {
  const { putAll, run, store, write } = open();
  const first = await putAll({ 'a/same': 'v', 'a/text': 'one\ntwo\n', 'a/old': 'x' });
  // A renewal would take a revision.
  await store.register('a/live', 'here', { ttlMs: 3_600_000 });
  write('a.yaml', 'same: v\ntext: "one\\n2\\n"\nnew: "no"\n');
  expect(await run('diff a.yaml --prefix a/ --prune --show-values')).toMatchObject({
    ...failure(9, 'lease or a TTL: a/live'),
    stdout: 'add\ta/new\n  +no\nremove\ta/old\n  -x\nchange\ta/text\n   one\n  -two\n  +2\n',
  });
  const { status, stderr, stdout } = await run('apply a.yaml --prefix a/ --prune');
  expect([status, stdout]).toEqual([0, expect.stringContaining('ok\t1 added')]);
  const revision = Number(/revision (\d+)/.exec(stdout)?.[1]);
  const revisions = async () =>
    Object.fromEntries(
      (await store.kv.range({ prefix: 'a/' })).items.map((one) => [one.key, one.revision]),
    );
  expect(await revisions()).toEqual({
    'a/same': first.revision,
    'a/text': revision,
    'a/new': revision,
    'a/live': revision - 1,
  });
  expect(await run('diff a.yaml --prefix a/ --prune')).toMatchObject({ status: 0, stdout: '' });
  await run(`${/To undo this: +synod (.*)/.exec(stderr)?.[1]} --yes`);
  expect(await revisions()).toMatchObject({ 'a/text': revision + 1, 'a/old': revision + 1 });

  await store.put('a/old', 'meanwhile');
  expect(await run(`apply a.yaml --prefix a/ --prune --revision ${revision + 1}`)).toMatchObject(
    failure(4, 'a/old'),
  );
  write('empty.yaml', '# nothing\n');
  expect(await run('apply empty.yaml --prefix a/ --prune')).toMatchObject(
    failure(1, 'would delete all'),
  );
  expect(await run('apply a.yaml --prefix a')).toMatchObject(failure(2, 'as in "a/"'));
  expect((await store.cluster.status()).revision).toBe(revision + 2);
});

const settings = (count: number, value: string) =>
  Array.from({ length: count }, (_, at) => `K${at}=${value}\n`).join('');

test('apply refuses what one revision cannot do or undo, unless it may use batches', async () => {
  const { run, store, write } = open();
  write('.env', settings(5001, 'x'));
  expect(await run('apply .env --prefix b/')).toMatchObject(failure(1, '--batches'));
  expect(await store.count({ prefix: 'b/' })).toBe(0);
  expect(await run('apply .env --prefix b/ --batches')).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(/synod undo \d+\.\.\d+/),
  });
  // The old values just fit, and then no longer.
  for (const [bytes, status] of [
    [8_200, 0],
    [8_300, 1],
  ] as const) {
    write('.env', settings(500, 'y'.repeat(bytes)));
    await run('apply .env --prefix b/ --batches');
    write('.env', settings(500, 'z'));
    const applied = await run('apply .env --prefix b/');
    expect(applied.status).toBe(status);
    const undo = /To undo this: +synod (.*)/.exec(applied.stderr)?.[1];
    const undone = undo === undefined ? undefined : await run(`${undo} --yes --json`);
    expect(undone?.stdout.includes('"atomic":true')).toBe(status === 0 ? true : undefined);
  }
});

test('a rendered prefix is private, and applying it changes nothing', async () => {
  const { at, putAll, run, write } = open();
  await putAll({ 'c/db/host': "it's\n#1", 'c/n': '010', 'c/EMPTY': '', 'c/a.b': '关闭\n' });
  write('c.ndjson', (await run('export c/')).stdout);
  for (const output of [
    'c.json',
    'c.yaml',
    'c.env',
    'upper.env --upper',
    'files --format folder',
  ]) {
    expect(await run(`render --prefix c/ --to ${output}`)).toMatchObject({ status: 0 });
    expect(fs.statSync(at(output.split(' ')[0] ?? '')).mode & 0o077).toBe(0);
  }
  for (const source of ['c.json', 'c.yaml', 'c.env', 'upper.env --upper', 'files', 'c.ndjson'])
    expect(await run(`diff ${source} --prefix c/ --prune`)).toMatchObject({
      status: 0,
      stdout: '',
    });
  await putAll({ 'c/../escaped': 'x' });
  expect(await run('render --prefix c/ --to files/')).toMatchObject(
    failure(1, 'no name for a file'),
  );
  expect(fs.readdirSync(at('files')).toSorted()).toEqual(['..data', 'EMPTY', 'a.b', 'db', 'n']);
});

const nothing = () => Promise.resolve();

test('the last good output stays through every failure, and render recovers', async () => {
  const { at, putAll, read, run, shows, start, store, write } = open();
  await putAll({ 'd/a': '1', 'd/b': '1' });
  await run('access add reader --read keys:d/ --output token');
  write('t', '{{ "d/a" | key }} {{ "d/b" | key }}');
  const commands = [
    '--check',
    '! grep -q bad "$1"',
    '--reload',
    'test ! -e broken && { cat "$1"; echo; } >> reloads',
  ];
  const render = start(
    'render --prefix d/ --template t --to out --follow --token-file token',
    ...commands,
  );
  await shows('reloads', '1 1\n');
  let value = 1;
  const outlasts = async (
    fail: () => Promise<unknown>,
    message: string,
    cure: () => Promise<unknown>,
  ) => {
    const before = read('out');
    await fail();
    await render.printed(message);
    expect(read('out')).toBe(before);
    await cure();
    value += 1;
    await putAll({ 'd/a': `${value}`, 'd/b': `${value}` });
    await until(() => read('reloads').endsWith(`${value} ${value}\n`), LIMIT_MS);
  };
  const reads = (rule: string) => run(`access change reader --read ${rule}`);
  await outlasts(
    () => store.put('d/a', 'bad'),
    'the check failed with status 1; out stays',
    nothing,
  );
  await outlasts(() => store.delete('d/b'), 'the key "d/b" is missing', nothing);
  await outlasts(() => store.deleteRange({ prefix: 'd/' }), 'there are no keys in "d/"', nothing);
  await outlasts(
    () => reads('keys:d/a'),
    'may read only a part',
    () => reads('keys:d/'),
  );
  await outlasts(
    () => reads('keys:other/'),
    'cannot follow "d/"',
    async () => {
      await run('compact now');
      await reads('keys:d/');
    },
  );
  await outlasts(
    () => cluster().kill(),
    'no replica can be reached',
    () => cluster().start(),
  );
  // Neither does a key that the template does not use cause a reload.
  await store.put('d/unused', 'x');
  write('broken', '');
  await putAll({ 'd/a': 'last', 'd/b': 'last' });
  await render.printed('the reload failed with status 1; it will be tried again');
  render.signal('SIGKILL');
  await render.ended;
  fs.rmSync(at('broken'));
  expect(await run('render --prefix d/ --template t --to out', ...commands)).toMatchObject({
    status: 0,
  });
  expect(read('reloads')).toBe('1 1\n2 2\n3 3\n4 4\n5 5\n6 6\n7 7\nlast last\n');
}, 120_000);

test('a burst causes one reload, a steady stream some, and two prefixes are of one revision', async () => {
  const { putAll, read, shows, start, write } = open();
  const both = (value: number) => putAll({ 'e/n': `${value}`, 'f/n': `${value}` });
  await both(0);
  write('t', '{{ "e/n" | key }} {{ "f/n" | key }}\n');
  const follow = (name: string, times: string) =>
    start(
      `render --prefix e/ --prefix f/ --template t --follow --to ${name} ${times} --reload`,
      `cat "$1" >> ${name}.log`,
    );
  follow('calm', '--quiet-time 2s --max-wait 1h');
  follow('bounded', '--quiet-time 1h --max-wait 20ms');
  await Promise.all(['calm.log', 'bounded.log'].map((name) => shows(name, '0 0\n')));
  let value = 0;
  while (read('bounded.log').split('\n').length < 12) await both((value += 1));
  await shows('calm.log', `0 0\n${value} ${value}\n`);
  expect(read('bounded.log')).toMatch(/^(?:(\d+) \1\n)+$/);
});

test('one key goes to one file, byte for byte, with a token for only that key', async () => {
  const { at, run, start, store } = open();
  const [first, second] = [Buffer.of(0, 255, 10), Buffer.of(254)];
  await store.put('m/cert', first);
  await store.put('m/private', 'secret');
  await run('access add cert --read keys:m/cert --output token');
  const render = start(
    'render m/cert --to out --follow --mode 640 --token-file token --reload',
    'cat "$1" >> log',
  );
  const logs = (bytes: Buffer) =>
    until(() => fs.existsSync(at('log')) && fs.readFileSync(at('log')).equals(bytes), LIMIT_MS);
  await logs(first);
  await store.delete('m/cert');
  await render.printed('the key "m/cert" is missing; out stays');
  await store.put('m/cert', second);
  await logs(Buffer.concat([first, second]));
  expect(fs.statSync(at('out')).mode & 0o777).toBe(0o640);
  expect(await run('render m/private --token-file token')).toMatchObject(failure(7, 'not allowed'));
  expect(await run('render m/cert --format json')).toMatchObject(failure(2, '--format'));
  expect(await run('render m/')).toMatchObject(failure(3, '--prefix m/'));
});

test.for(['out.json', 'out.yaml', 'out/'])('a key that is too deep for %s is named', async (to) => {
  const { run, store } = open();
  await store.put(`n/${'a/'.repeat(500)}a`, '1');
  expect(await run(`render --prefix n/ --to ${to}`)).toMatchObject(
    failure(1, 'a/a" is more than 500 levels deep'),
  );
});

test('render says once that its token was revoked, and never overwrites its template', async () => {
  const { putAll, read, run, shows, start, write } = open();
  await putAll({ 'k/a': '1', 'l/a': '1' });
  await run('access add gone --read keys:k/ --read keys:l/ --output token');
  write('t', '{{ "k/a" | key }}');
  const render = start(
    'render --prefix k/ --prefix l/ --template t --to out --follow --token-file token',
  );
  await shows('out', '1');
  await run('access remove gone --yes');
  await render.printed('revoked');
  await putAll({ 'k/a': '2' });
  write('token', TOKEN);
  await shows('out', '2');
  await render.printed('again');
  render.signal('SIGTERM');
  expect((await render.ended).stderr.split('\n')).toEqual([
    expect.stringMatching(/^synod: cannot follow "k\/", "l\/": .*revoked.*; out stays as it is$/),
    expect.stringMatching(/^ {2}write a valid token into \S*token;/),
    'following the keys again',
    '',
  ]);
  expect(await run('render --prefix k/ --template t --to ./t')).toMatchObject(
    failure(2, 'would overwrite'),
  );
  expect(read('t')).toContain('k/a');
});

test('render waits for its token file, and names only the prefix that it has lost', async () => {
  const { putAll, read, run, shows, start, write } = open();
  await putAll({ 'd1/a': '1', 'd2/a': '1' });
  await run('access add narrowed --read keys:d1/ keys:d2/ --output issued');
  write('t', '{{ "d1/a" | key }}');
  const render = start(
    'render --prefix d1/ --prefix d2/ --template t --to out --follow --token-file token',
  );
  await render.printed('stays as it is');
  write('token', '');
  await render.printed('is empty');
  write('token', read('issued'));
  await shows('out', '1');
  await run('access change narrowed --read keys:d1/');
  await putAll({ 'd1/a': '2' });
  await render.printed('lost the right');
  await run('access change narrowed --read keys:d1/ keys:d2/');
  await shows('out', '2');
  render.signal('SIGTERM');
  expect((await render.ended).stderr.match(/cannot follow .*: the token has lost/g)).toEqual([
    'cannot follow "d2/": the token has lost',
  ]);
});

test('export, edit and import writes only the edit, and a live key keeps its lease', async () => {
  const { putAll, run, store, write } = open();
  const { revision } = await putAll({ 'i/colour': 'blue', 'i/same': 'x' });
  await store.register('i/live', 'blue');
  await store.put('i/short', 'x', { ttlMs: 600_000 });
  write('i.ndjson', (await run('export i/')).stdout.replaceAll('blue', 'red'));
  expect(await run('import i.ndjson')).toMatchObject(failure(4, 'it has a lease or a TTL: i/live'));
  const { items } = await store.kv.range({ prefix: 'i/' });
  expect(items.map(({ version }) => version)).toEqual([2, 1, 1, 1]);
  const marks = await run(
    `watch --prefix i/ --since ${revision - 1} --count 3 -- sh -c`,
    'echo $SYNOD_LAST',
  );
  expect(marks.stdout).toBe('false\ntrue\ntrue\n');
  expect(await run('compact now')).toMatchObject({ status: 0 });
  expect(await run('watch --prefix i/ --since 1')).toMatchObject(failure(1, '--initial'));
});
