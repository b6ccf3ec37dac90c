/** What client commands make of answers, files and mistakes. The replica here is a small server. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { makeCertificates } from '../../src/certificates/certificate-issuing.ts';
import { Output, type Sink } from '../../src/cli/output.ts';
import { runReported, Session, type SessionOptions } from '../../src/cli/session.ts';

async function listen(answer: RequestListener): Promise<string> {
  const server = createServer(answer);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  return `http://127.0.0.1:${address.port}`;
}

function folder(): string {
  const made = mkdtempSync(path.join(tmpdir(), 'synod-session-'));
  onTestFinished(() => rmSync(made, { recursive: true, force: true }));
  return made;
}

/** Always gives this answer. */
function answering(status: number, problem: object): Promise<string> {
  return listen((_, response) => {
    response.writeHead(status, { 'content-type': 'application/problem+json' });
    response.end(JSON.stringify(problem));
  });
}

/** Reads a key, and resolves with the exit status and what was said. */
async function readWith(options: SessionOptions): Promise<readonly [number, string]> {
  let said = '';
  const paper: Sink = { write: (text) => ((said += String(text)), true), once: () => undefined };
  const out = new Output(paper, paper, {});
  const status = await runReported(out, async () => {
    out.line(
      (await new Session(options, out, {}).read(({ kv }, call) => kv.value('a', call))).text,
    );
  });
  return [status, said];
}

test('a command does without the `fetch` of the platform, which takes long to load', async () => {
  const fetch = vi.spyOn(globalThis, 'fetch');
  onTestFinished(() => fetch.mockRestore());
  const endpoints = await listen((_, response) => response.end('value'));
  expect(await readWith({ endpoints })).toEqual([0, 'value\n']);
  expect(fetch).not.toHaveBeenCalled();
});

describe('a refusal says what to do', () => {
  test('if the rules of the token do not allow it', async () => {
    const detail = 'the rules of this token do not allow this: GET /v1/access/self lists them';
    const reasonCode = { code: 'right_missing', values: {}, text: detail };
    const endpoints = await answering(403, { code: 'forbidden', detail, reasonCode });
    const [status, said] = await readWith({ endpoints });
    expect(status).toBe(7);
    expect(said).toMatch(/"synod access self --endpoints=[^"]+" lists them/);
  });

  test.each([
    [404, 'noRoute'],
    [400, 'needsTls'],
    [401, 'badMac'],
  ])('if a port for peers answers: %i %s', async (status, reason) => {
    const endpoints = await answering(status, { status, reason });
    const [exit, said] = await readWith({ endpoints });
    expect(exit).toBe(1);
    expect(said).toContain(
      `${endpoints} responded with status ${status}: this is not a client port`,
    );
  });
});

describe('a file for TLS that cannot be used is named', () => {
  const DAMAGED = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';

  test.each([
    ['no certificate', 'hello\n'],
    ['a damaged one', DAMAGED],
  ])('if it contains %s', async (_, content) => {
    const cacert = path.join(folder(), 'ca.crt');
    writeFileSync(cacert, content);
    const endpoints = await listen((_request, response) => response.end('value'));
    const message = `synod: --cacert: ${cacert} contains no valid certificate in PEM format\n`;
    expect(await readWith({ endpoints: endpoints.replace('http:', 'https:'), cacert })).toEqual([
      2,
      message,
    ]);
  });

  test('if the key belongs to another certificate', async () => {
    const made = folder();
    expect(await makeCertificates(made, { hosts: ['localhost'] })).toMatchObject({ type: 'made' });
    const cert = path.join(made, 'client.crt');
    const endpoints = await listen((_, response) => response.end('value'));
    const fitting = { endpoints, cert, key: path.join(made, 'client.key') };
    const note = 'synod: --cacert and --cert have no effect on http://; for TLS, write https://\n';
    expect(await readWith(fitting)).toEqual([0, `${note}value\n`]);
    const key = path.join(made, 'replica.key');
    const [status, said] = await readWith({
      endpoints: endpoints.replace('http:', 'https:'),
      cert,
      key,
    });
    expect([status, said]).toEqual([2, expect.stringContaining(`${key} is not the private key`)]);
  });
});
