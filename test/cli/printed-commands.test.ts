/** A command that the CLI prints goes to the cluster that it came from. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { apply } from '../../src/cli/config/apply.ts';
import { writeContexts } from '../../src/cli/contexts.ts';
import { get } from '../../src/cli/keys/get.ts';
import { Output, type Sink } from '../../src/cli/output.ts';
import { buildProgram } from '../../src/cli/program.ts';
import { runReported, Session, type SessionOptions } from '../../src/cli/session.ts';
import { SynodError } from '../../src/client/errors.ts';
import { CommandError } from '../../src/process/exit-status.ts';
import { startStore } from '../client/store.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { run } from './undo-commands.ts';

const STAGING = { endpoints: 'http://127.0.0.1:1' };
const TO_STAGING = '--endpoints=http://127.0.0.1:1';
const PROD = { name: 'prod', endpoints: ['https://127.0.0.1:2'], tokenFile: '/prod.token' };

/** What the user sees of an error. */
async function shown(thrown: Error, options: SessionOptions, variables = {}): Promise<string> {
  let said = '';
  const paper: Sink = { write: (text) => ((said += String(text)), true), once: () => undefined };
  const session = new Session(options, new Output(paper, paper, {}), variables);
  await runReported(session.out, () => Promise.reject(thrown));
  return said;
}

async function shownHint(hint: string, options: SessionOptions, variables = {}): Promise<string> {
  const said = await shown(new CommandError(1, 'no', [hint]), options, variables);
  return said.slice('synod: no\n  '.length, -1);
}

test('the undo of an apply names the cluster, in text and in JSON', async () => {
  const { url } = await startStore();
  const file = path.join(temporaryFolder(), 'app.json');
  writeFileSync(file, '{"a":"1"}');
  expect(await run({ endpoints: url }, apply, file, { prefix: 'one/' })).toContain(
    `To undo this:  synod undo 1 --endpoints=${url}\n`,
  );
  expect(await run({ endpoints: url, json: true }, apply, file, { prefix: 'two/' })).toContain(
    `"undo":"synod undo 2 --endpoints=${url}"`,
  );
});

test.each([
  [{}, {}, '--context=prod'],
  [{}, { SYNOD_CONTEXT: 'local' }, '--context=local'],
  [{}, { SYNOD_TOKEN_FILE: '/my token' }, "--context=prod '--token-file=/my token'"],
  [{ context: 'prod' }, { SYNOD_ENDPOINTS: 'other:1', SYNOD_CACERT: '/ca' }, '--context=prod'],
  [{ context: 'prod', ...STAGING }, {}, `--context=prod ${TO_STAGING}`],
  [STAGING, {}, TO_STAGING],
  [{ endpoints: 'http://me:secret@127.0.0.1:1' }, {}, TO_STAGING],
  [{ tokenFile: 't', ...STAGING }, {}, `${TO_STAGING} --token-file=${path.resolve('t')}`],
  [
    {},
    { SYNOD_ENDPOINTS: 'a:1,b:1', SYNOD_CACERT: '/ca', SYNOD_CERT: '/c', SYNOD_CERT_KEY: '/k' },
    '--endpoints=https://a:1,https://b:1 --cacert=/ca --cert=/c --key=/k',
  ],
])('with the options %j and the variables %j, a hint has %s', async (options, given, words) => {
  const variables = { XDG_CONFIG_HOME: temporaryFolder(), ...given };
  writeContexts(variables, { current: 'prod', contexts: [PROD] });
  expect(await shownHint('see:  synod health', options, variables)).toBe(
    `see:  synod health ${words}`,
  );
});

test('a user who has only the local cluster gets plain commands', async () => {
  const variables = { XDG_CONFIG_HOME: temporaryFolder() };
  expect(await shownHint('see:  synod health', {}, variables)).toBe('see:  synod health');
});

test.each([
  'undo them:  synod undo 7 @ && synod undo 5 @',
  'write it:  synod get a @ > FILE',
  'read it:  synod put @ -- KEY < FILE',
  'try:  synod watch --prefix=a @ -- sh -c synod',
  String.raw`check it:  synod get 'it'\''s -- "synod ls" && synod ls' --meta @`,
  'see "synod lease show 1 @", or run `synod del @`',
  'update it:  synod context sync @',
  'for "synod dev":  synod context use local',
  '"synod backup verify" shows it',
  'put the options of synod first',
  'try:  synod ls --endpoints http://other:1',
])('the options go where the @ is: %s', async (hint) => {
  expect(await shownHint(hint.replaceAll(' @', ''), STAGING)).toBe(
    hint.replaceAll('@', TO_STAGING),
  );
});

test('only the commands that send requests get options', async () => {
  const { commands } = buildProgram();
  for (const command of commands.filter((one) => one.name() !== 'context')) {
    const hint = `run:  synod ${command.name()}`;
    const isLocal = command.isStandalone || command.unused.has('--endpoints');
    expect.soft(await shownHint(hint, STAGING)).toBe(isLocal ? hint : `${hint} ${TO_STAGING}`);
  }
});

test("a command in a replica's refusal names the cluster", async () => {
  const detail = 'raise the level with "synod upgrade finish"';
  const error = new SynodError({
    code: 'level_too_low',
    detail,
    outcome: 'not_applied',
    retryable: false,
  });
  expect(await shown(error, STAGING)).toContain(`"synod upgrade finish ${TO_STAGING}"`);
});

test('a key that looks like a command stays as it is', async () => {
  const { url } = await startStore();
  expect(await run({ endpoints: url }, get, 'synod health', {})).toBe(
    '3: synod: "synod health" does not exist\n',
  );
});
