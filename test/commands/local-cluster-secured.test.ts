/** `npm run cluster` with an admin token and with TLS. */
import { existsSync, readFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { fetchWith } from '../../src/client/tls.ts';
import { TestCa } from '../support/certificates.ts';
import { freeBasePort, LauncherProcess, makeFolder, runScript } from '../processes/launcher.ts';

const ADMIN = 'the-admin-token-of-this-test';

function setVariable(name: string, value: string): void {
  vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

test('takes the token from a variable and TLS from flags, and faults still work', async () => {
  const [folder, port] = [makeFolder(), await freeBasePort()];
  const { caFile, certFile, keyFile } = await (await TestCa.create()).certify();
  const tls = ['--tls-client-cert-file', certFile, '--tls-client-key-file', keyFile];
  setVariable('SYNOD_ADMIN_TOKEN', ADMIN);
  const launcher = await new LauncherProcess(folder, '--port', `${port}`, ...tls).ready();
  vi.unstubAllEnvs();
  expect(launcher.output).toContain('Requests need a token');
  expect(launcher.output).not.toContain('refused');
  const send = fetchWith({ ca: readFileSync(caFile, 'utf8') });
  const put = async (headers: Record<string, string>): Promise<number> =>
    (await send(`https://127.0.0.1:${port + 10}/v1/kv/a`, { method: 'PUT', headers })).status;
  expect(await put({})).toBe(401);
  expect(await put({ authorization: `Bearer ${ADMIN}` })).toBe(201);
  await launcher.printed('audit: putKey by admin: done');
  const leader = await runScript('fault', 'leader', '--data', folder);
  expect(leader).toEqual({ status: 0, output: expect.stringMatching(/^[123]\n$/) });
  launcher.signal('SIGUSR1');
  expect(await launcher.end('SIGTERM')).toBe(0);
  expect(launcher.output).not.toMatch(new RegExp(`debugger|inspector|${ADMIN}`, 'i'));
});

test('refuses a misspelled variable before it creates anything', async () => {
  const folder = makeFolder();
  setVariable('SYNOD_ADMIN_TOKN', ADMIN);
  const ended = await runScript('cluster', '--data', folder, '--port', `${await freeBasePort()}`);
  expect(ended).toEqual({ status: 2, output: expect.stringContaining('SYNOD_ADMIN_TOKEN') });
  expect(existsSync(folder)).toBe(false);
});
