/** What `apply` and a put store, the readers of a prefix understand. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { apply } from '../../src/cli/config/apply.ts';
import { exec } from '../../src/cli/config/exec.ts';
import { readPrefixes } from '../../src/cli/config/prefixes.ts';
import { render, rendererOf } from '../../src/cli/config/render.ts';
import { destinationOf } from '../../src/cli/destination.ts';
import { Output } from '../../src/cli/output.ts';
import { Session } from '../../src/cli/session.ts';
import { LITERAL_TYPE } from '../../src/kv/literal-types.ts';
import { startStore } from '../client/store.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { run } from './undo-commands.ts';

const SLASH = '{"types":{"text/html":"gzip"}}';
const LIST = '{{ "./types/" | list | map: "value" | join }}';

function fileWith(name: string, text: string): string {
  const file = path.join(temporaryFolder(), name);
  writeFileSync(file, text);
  return file;
}

function sessionOf(options: Session['options'], variables = {}): Session {
  return new Session(options, new Output(process.stdout, process.stderr, {}), variables);
}

async function withApplied(name: string, text: string) {
  const { store, url: endpoints } = await startStore();
  const applied = (file: string, content: string, options = {}) =>
    run({ endpoints }, apply, fileWith(file, content), { prefix: 'p/', ...options });
  const rendered = async (how: { format: 'json' } | { template: string }, prefixes = ['p/']) => {
    const { contentOf } = await rendererOf({ commandTimeout: '1m', quietTime: '1s', ...how });
    const content = contentOf(await readPrefixes(sessionOf({ endpoints }), prefixes));
    return Buffer.isBuffer(content) ? content.toString().replaceAll(/\s/g, '') : '';
  };
  await applied(name, text);
  return { applied, endpoints, rendered, store };
}

test.each(['', ' \n', '.inf', '-.Inf', '.nan', '[a, b, c]', '["a"'])(
  'a number or a list does not take %j',
  async (value) => {
    const { applied, rendered, store } = await withApplied('a.yaml', 'hosts: [a]\nport: 80');
    for (const key of ['hosts', 'port'])
      await expect(store.put(`p/${key}`, value)).rejects.toMatchObject({ code: 'wrong_type' });
    // The web UI sends the type that the key has.
    const typed = store.put('p/port', value, { contentType: LITERAL_TYPE });
    await expect(typed).rejects.toMatchObject({ code: 'wrong_type' });
    expect(await applied('a.env', `port='${value}'`)).toMatch(/^1: .*"p\/port" is a typed key/);
    await store.put('p/hosts', ' ["a", "b"]\n');
    expect(await rendered({ format: 'json' })).toBe('{"hosts":["a","b"],"port":80}');
  },
);

test('a later prefix overrides a name with a slash', async () => {
  const { rendered, store } = await withApplied('a.json', SLASH);
  await store.put('q/types/text/html', 'br');
  expect(await rendered({ template: fileWith('t', LIST) }, ['p/', 'q/'])).toBe('br');
  expect(await rendered({ template: fileWith('t', LIST) }, ['q/', 'p/'])).toBe('gzip');
  expect(await rendered({ format: 'json' }, ['p/', 'q/'])).toBe('{"types":{"text/html":"br"}}');
});

test('both spellings in one prefix are named, and pruned', async () => {
  const { applied, rendered, store } = await withApplied('a.json', SLASH);
  await store.put('p/types/text/html', 'br');
  const template = fileWith('t', LIST);
  await expect(rendered({ template })).rejects.toThrow(/text\/html.*text~1html/);
  expect(await applied('a.json', SLASH)).toMatch(/^1: .*text~1html.*text\/html.*--prune/s);
  await applied('a.json', SLASH, { prune: true });
  expect(await rendered({ template })).toBe('gzip');
});

test('with --upper, a variable in any case means the stored key', async () => {
  const { applied, rendered } = await withApplied('a.env', 'DB_HOST=x');
  await applied('a.env', 'db_host=y', { upper: true });
  expect(await applied('a.env', 'a=1\nA=2', { upper: true })).toContain('both the variable A');
  expect(await rendered({ format: 'json' })).toBe('{"DB_HOST":"y"}');
});

test('a .env file does not prune an empty object, which it cannot hold', async () => {
  const { applied, rendered } = await withApplied('a.yaml', 'port: 80\nlabels: {}\nold: x');
  await applied('a.env', 'port=80', { prune: true });
  expect(await rendered({ format: 'json' })).toBe('{"labels":{},"port":80}');
});

test('the commands of render and exec are told the cluster', async () => {
  const { endpoints } = await withApplied('a.env', 'a=1');
  const log = fileWith('log', '');
  const check = `echo "$SYNOD_ENDPOINTS" >>${log}`;
  const options = { prefix: ['p/'], check, commandTimeout: '1m', quietTime: '1s' };
  const call = { args: [], program: ['sh', '-c', check], session: sessionOf({ endpoints }) };
  await render({ ...call, options: { ...options, to: `${log}.json`, reload: check } });
  await exec({ ...call, options: { ...options, grace: '1s' } });
  expect(readFileSync(log, 'utf8')).toBe(`${endpoints}\n`.repeat(4));
});

test("with --context, a command does not inherit another cluster's token", () => {
  const variables = { XDG_CONFIG_HOME: temporaryFolder(), SYNOD_TOKEN_FILE: '/other' };
  expect(sessionOf({ context: 'local' }, variables).environment['SYNOD_TOKEN_FILE']).toBe('');
});

test('without an option for the cluster, a service gets no variable that overrides its own', () => {
  const variables = { XDG_CONFIG_HOME: temporaryFolder() };
  expect(sessionOf({}, variables).chosenEnvironment).toEqual({});
  expect(sessionOf({ context: 'local' }, variables).chosenEnvironment).toMatchObject({
    SYNOD_CONTEXT: 'local',
  });
});

test.each(['SYNOD_CONTEXT', 'SYNOD_ENDPOINTS'])('an empty %s names no cluster', (name) => {
  const variables = { XDG_CONFIG_HOME: temporaryFolder(), [name]: '' };
  expect(() => destinationOf({}, variables, () => {})).toThrow(`${name} is empty`);
  expect(destinationOf({ endpoints: 'a:1' }, variables, () => {}).endpoints).toEqual([
    'http://a:1',
  ]);
});
