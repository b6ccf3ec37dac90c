/** The packed client in Bun and Deno, whose HTTP clients differ from Node's. */
// oxlint-disable unicorn/consistent-function-scoping -- functions are sent as source
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createPlainServer, type RequestListener, type Server } from 'node:http';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type * as Library from '../../src/client/client.ts';
import { type CertificateOptions, TestCa } from '../support/certificates.ts';
import { TOUR_RESULT, tour } from '../support/client-tour.ts';
import { layOutCluster } from '../support/cluster.ts';
import { clientProject, copyOf } from '../support/packed-release.ts';

/** It is sent to the runtime as source, so it may use only its argument and globals. */
type Program = (library: typeof Library) => Promise<unknown>;
type Variables = Readonly<Record<string, string>>;

const RUNTIMES = [
  { name: 'bun', flags: ['--no-install'] },
  {
    name: 'deno',
    flags: ['--cached-only', '--allow-net=127.0.0.1', '--allow-env=SYNOD_*', '--allow-read'],
  },
];
const OFFLINE = { PATH: process.env['PATH'], DO_NOT_TRACK: '1', DENO_NO_UPDATE_CHECK: '1' };
const RUN_LIMIT_MS = 120_000;
const COUNTED = '{"revision":1,"count":7}';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-runtimes-'));
  copyOf(clientProject(), folder);
  return () => rmSync(folder, { recursive: true, force: true });
});

/** Starts a mock replica, and returns the variables that lead to it. */
async function startMock(
  scheme: string,
  listener: RequestListener,
  certificate?: CertificateOptions,
): Promise<{ readonly server: Server; readonly variables: Variables }> {
  const { caFile, certFile, keyFile } = await (await TestCa.create()).certify(certificate);
  const identity = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const server =
    scheme === 'https' ? createServer(identity, listener) : createPlainServer(listener);
  server.keepAliveTimeout = RUN_LIMIT_MS;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no port');
  const SYNOD_ENDPOINTS = `${scheme}://127.0.0.1:${address.port}`;
  return { server, variables: { SYNOD_ENDPOINTS, SYNOD_CACERT: scheme === 'https' ? caFile : '' } };
}

for (const { flags, name } of RUNTIMES) {
  const version = spawnSync(name, ['--version'], { env: OFFLINE, encoding: 'utf8' });
  const isMissing = version.error !== undefined || /^deno (1|2\.[0-7])\./.test(version.stdout);

  /** Returns the program's result. The process must end by itself. */
  const run = async (program: Program | string, variables: Variables): Promise<unknown> => {
    const source = `import * as library from 'synod-client';
      console.log(JSON.stringify(await (${String(program)})(library)));`;
    writeFileSync(path.join(folder, 'main.js'), source);
    const env = { ...OFFLINE, HOME: folder, SYNOD_TIMEOUT: '60s', ...variables };
    const options = { cwd: folder, env, timeout: RUN_LIMIT_MS };
    const { stderr, stdout } = await promisify(execFile)(
      name,
      ['run', ...flags, 'main.js'],
      options,
    );
    expect(stderr).toBe('');
    return JSON.parse(stdout);
  };

  describe(`in ${name}`, () => {
    beforeEach(({ skip }) => skip(isMissing, `no recent ${name} is installed`));

    test('the client works without TLS, and with a private CA and its own certificate', async () => {
      const ca = await TestCa.create();
      const own = await ca.certify({ purpose: 'clientAuth' });
      const adminTokenFile = path.join(ca.folder, 'token');
      writeFileSync(adminTokenFile, `\uFEFF${'a'.repeat(32)}\r\n`, {
        encoding: 'utf16le',
        mode: 0o600,
      });
      const client = { ...(await ca.certify()), requireCertificate: true, allowPlainText: true };
      const cluster = await layOutCluster({
        replicas: 1,
        settings: { adminTokenFile, tls: { client } },
      });
      cluster.replica(1).start();
      const { host } = new URL(cluster.replica(1).clientUrl);
      const tls = {
        SYNOD_CACERT: ca.caFile,
        SYNOD_CERT: own.certFile,
        SYNOD_CERT_KEY: own.keyFile,
      };
      for (const files of [{}, tls]) {
        const variables = { SYNOD_ENDPOINTS: host, SYNOD_TOKEN_FILE: adminTokenFile, ...files };
        const program = `({ connect }) => (${String(tour)})(connect())`;
        expect(await run(program, variables)).toEqual(TOUR_RESULT);
      }
    });

    test.each([
      ['another CA', {}],
      ['another host', { host: '127.0.0.2' }],
      ['the past', { from: -2, until: -1 }],
    ])('a certificate from %s is refused before anything is sent', async (from, certificate) => {
      let requests = 0;
      const { variables } = await startMock('https', () => (requests += 1), certificate);
      const other = from === 'another CA' && { SYNOD_CACERT: (await TestCa.create('B')).caFile };
      const failure = await run(
        ({ connect }) =>
          Promise.all(
            [connect().get('a'), connect().put('a', '1')].map((call) =>
              call.catch(({ code, outcome }) => `${code}, ${outcome}`),
            ),
          ),
        { ...variables, ...other },
      );
      expect(failure).toEqual(['certificate, not_applied', 'certificate, not_applied']);
      expect(requests).toBe(0);
    });

    describe.each(['http', 'https'])('over %s', (scheme) => {
      test('an aborted wait for a lock closes its connection, and is not sent again', async () => {
        const waits: Promise<unknown>[] = [];
        const { variables } = await startMock(scheme, ({ url = '' }, response) => {
          if (url.startsWith('/v1/locks/')) waits.push(once(response, 'close'));
          else if (url === '/ended') void Promise.all(waits).then(() => response.end());
          else response.end(JSON.stringify({ revision: 1, count: waits.length }));
        });
        const failure = await run(async ({ connect }) => {
          const [store, stop] = [connect(), new AbortController()];
          await store.count();
          const waiting = store.lock('a', { signal: stop.signal }).catch((error) => error.name);
          while ((await store.count()) === 0);
          stop.abort();
          await store.request('GET', '/ended');
          return waiting;
        }, variables);
        expect([failure, waits.length]).toEqual(['AbortError', 1]);
      });

      test('a write without an idempotency key is sent once, though its connection breaks', async () => {
        let writes = 0;
        const { variables } = await startMock(scheme, ({ method, socket }, response) => {
          if (method === 'GET') {
            response.end(COUNTED);
            return;
          }
          writes += 1;
          socket.end();
        });
        const failure = await run(async ({ connect }) => {
          const store = connect();
          await store.count();
          return store
            .request('DELETE', '/v1/kv/a', { attemptMs: 60_000, idempotencyKey: false })
            .catch((error) => error.name);
        }, variables);
        expect([failure, writes]).toEqual(['UnknownOutcome', 1]);
      });

      test.each(['dies', 'refuses'])(
        'a write that arrived is unknown if its replica then %s',
        async (then) => {
          let writes = 0;
          const { server, variables } = await startMock(scheme, ({ method, socket }, response) => {
            if (method === 'GET') {
              response.end(COUNTED);
              return;
            }
            writes += 1;
            if (then === 'dies') server.close();
            if (writes === 1) socket.end();
            else response.writeHead(507).end('{"outcome":"unknown","attempt":"not_applied"}');
          });
          const outcome = await run(async ({ connect }) => {
            const store = connect();
            await store.count();
            return store.put('a', '1', { timeoutMs: 1_000 }).catch((error) => error.outcome);
          }, variables);
          expect(outcome).toBe('unknown');
        },
      );

      test('a write without an idempotency key passes over a replica that is down', async () => {
        const { variables } = await startMock(scheme, (_, response) => response.end('written'));
        const down = await startMock(scheme, () => {});
        down.server.close();
        const SYNOD_ENDPOINTS = [down.variables, variables]
          .map((one) => one['SYNOD_ENDPOINTS'])
          .join();
        const write: Program = async ({ connect }) =>
          (await connect().request('PUT', '/v1/kv/a', { attemptMs: 60_000, idempotencyKey: false }))
            .text;
        expect(await run(write, { ...variables, SYNOD_ENDPOINTS })).toBe('written');
      });

      test('writes with an idempotency key share connections', async () => {
        const { variables } = await startMock(scheme, ({ socket }, response) =>
          response.end(`${socket.remotePort}`),
        );
        const connections = await run(async ({ connect }) => {
          const [store, ports] = [connect(), new Set<string>()];
          for (let at = 0; at < 20; at += 1)
            ports.add((await store.request('PUT', '/v1/kv/a')).text);
          return ports.size;
        }, variables);
        expect(connections).toBeLessThan(10);
      });
    });
  });
}
