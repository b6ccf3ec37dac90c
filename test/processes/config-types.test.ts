/** Booleans, numbers, nulls and lists keep their type from `synod apply` to `synod render`. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { sharedCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { JSON_SOURCE, YAML_SOURCE } from '../support/typed-sources.ts';
import { SynodCommand } from './synod-command.ts';

const cluster = sharedCluster({ replicas: 1 });

const failure = (text: string) => ({ status: 1, stderr: expect.stringContaining(text) });

function open(prefix: string) {
  const { clientUrl } = cluster().replica(1);
  const [cwd, store] = [temporaryFolder(), connect(clientUrl)];
  onTestFinished(() => store.close());
  const command = new SynodCommand([clientUrl]);
  const run = (line: string) => command.start(line.split(' '), { cwd }).ended;
  const output = async (line: string): Promise<string> => {
    const ended = await run(line);
    if (ended.status !== 0) throw new Error(`${line}: ${ended.stderr}`);
    return ended.stdout;
  };
  const write = (name: string, text: string) => fs.writeFileSync(path.join(cwd, name), text);
  return {
    clientUrl,
    store,
    run,
    output,
    write,
    apply: (name: string, text: string) => {
      write(name, text);
      return output(`apply ${name} --prefix ${prefix}`);
    },
    rendered: async (): Promise<unknown> =>
      JSON.parse(await output(`render --prefix ${prefix} --format json`)),
  };
}

test('values keep their text, and applying what was rendered changes nothing', async () => {
  const { apply, output, store } = open('r/');
  await apply('in.json', JSON_SOURCE);
  await apply('in.yaml', `${YAML_SOURCE}zero: 010\nspaced: []\nflag: true\nproxy: null\n`);
  await store.put('r/spaced', '[ 1, "\\u0041" ]\n');
  await store.put('r/flag', 'off');
  await store.put('r/proxy', 'auto');
  await store.put('r/password', '123456');
  await store.kv.increment('r/counter', 5);
  for (const [at, json] of ['false', '"text"', '{"a":1}', '[1]'].entries())
    await store.put(`r/json${at}`, json, { contentType: 'application/json' });
  const json = await output('render --prefix r/ --format json');
  expect(json).toContain('"version": 1.10,');
  expect(json).toContain('"id": 18446744073709551615,');
  expect(JSON.parse(json)).toMatchObject({
    zero: '010',
    spaced: [1, 'A'],
    flag: false,
    proxy: 'auto',
    password: '123456',
    counter: '5',
    json0: 'false',
  });
  const texts = await Promise.all(['a', 'b', 'c', 'd'].map((name) => store.get(`r/${name}`)));
  expect(texts.map((item) => item?.text)).toEqual(['True', '~', '', '0x1F']);
  for (const to of ['out.json', 'out.yaml', 'out/']) {
    await output(`render --prefix r/ --to ${to}`);
    expect(await output(`diff ${to} --prefix r/ --prune`)).toBe('');
  }
});

test('a .env file leaves the types as they are', async () => {
  const { apply, rendered } = open('e/');
  await apply('in.yaml', 'flag: true\nport: 80\n');
  expect(await apply('in.env', 'flag=false\nport=80\nnew=1\n')).toContain('1 unchanged');
  expect(await rendered()).toEqual({ flag: false, port: 80, new: '1' });
});

test('a boolean stays one, whatever overwrites it', async () => {
  const { apply, clientUrl, output, rendered, store, write } = open('p/');
  const names = ['put', 'file', 'typed', 'txn', 'curl', 'client', 'json', 'update'];
  await apply('in.yaml', names.map((name) => `${name}: true\n`).join(''));
  write('value', 'false\n');
  write('txn.json', '{"then":[{"op":"put","key":"p/txn","value":"false"}]}');
  await output('put p/put false');
  await output('put p/file @value');
  await output('put p/typed false --type application/json');
  await output('txn txn.json');
  execFileSync('curl', ['-sf', '-X', 'PUT', '-d', 'false', `${clientUrl}/v1/kv/p/curl`]);
  await store.put('p/client', 'no');
  await store.put('p/json', 'false', { contentType: 'application/json' });
  await store.update('p/update', () => 'false');
  expect(await rendered()).toEqual(Object.fromEntries(names.map((name) => [name, false])));
});

test('a value that does not fit is refused, with the way out', async () => {
  const { apply, output, rendered, run } = open('m/');
  await apply('in.yaml', 'flag: false\n');
  expect(await run('put m/flag flase')).toMatchObject(failure('--type text/plain'));
  expect(await rendered()).toEqual({ flag: false });
  await output('put m/flag auto --type text/plain');
  expect(await rendered()).toEqual({ flag: 'auto' });
  await apply('in.yaml', 'most: .inf\n');
  expect(await output('render --prefix m/ --format yaml')).toContain('"most": .inf\n');
  expect(await run('render --prefix m/ --format json')).toMatchObject(failure('--format yaml'));
});

test('a change of the type alone is shown and written, and can be taken back', async () => {
  const { apply, output, rendered, run, store, write } = open('t/');
  const [strings, numbers] = [
    { a: '1', b: '2' },
    { a: 1, b: 2 },
  ];
  const revision = async (): Promise<number> => (await store.kv.range({ prefix: 't/' })).revision;
  await apply('strings.json', JSON.stringify(strings));
  const first = await revision();
  write('strings.ndjson', await output('export t/'));
  write('numbers.json', JSON.stringify(numbers));
  expect(await run('diff numbers.json --prefix t/')).toMatchObject({
    status: 9,
    stdout: 'change\tt/a\tstring to number\nchange\tt/b\tstring to number\n',
  });
  const waysBack = [
    () => output('apply strings.json --prefix t/'),
    () => output('import strings.ndjson'),
    async () => output(`undo ${await revision()} --yes`),
    () => output(`rollback t/ --to ${first} --yes`),
  ];
  for (const goBack of waysBack) {
    await output('apply numbers.json --prefix t/');
    expect(await rendered()).toEqual(numbers);
    await goBack();
    expect(await rendered()).toEqual(strings);
  }
  await apply('one.json', '{"a": 1}');
  await output(`undo ${await revision()} --yes`);
  expect(await rendered()).toEqual(strings);
});
