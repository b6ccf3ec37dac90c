/**
 * Follows docs/guide/ci-jobs.md. The local issuer has the header, the claims and the request of
 * https://docs.github.com/en/actions/reference/security/oidc and of the example in
 * https://docs.github.com/en/actions/concepts/security/openid-connect. Its response is the one that
 * GitHub's `@actions/core` reads.
 */
import { execFile } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { SignJWT } from 'jose';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { findProgram } from '../harness/compatibility/programs.ts';
import { MAIN } from '../processes/synod-command.ts';
import { TestCa } from '../support/certificates.ts';
import { layOutCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';

const GITHUB = 'https://token.actions.githubusercontent.com';
const SUBJECT = 'repo:octo-org/octo-repo:ref:refs/heads/main';
const PUSH = {
  sub: SUBJECT,
  sha: '3f786850e387550fdab836ed7e6dc881de23001b',
  ref: 'refs/heads/main',
  ref_type: 'branch',
  event_name: 'push',
  repository: 'octo-org/octo-repo',
  repository_id: '74',
  repository_owner: 'octo-org',
  repository_owner_id: '65',
  actor: 'octocat',
  run_id: '10',
  runner_environment: 'self-hosted',
};

function block(label: string): string {
  const page = readFileSync('docs/guide/ci-jobs.md', 'utf8');
  const [, text] = new RegExp(`^\`{3}${label}\n(.*?)^\`{3}`, 'ms').exec(page) ?? [];
  if (text === undefined) throw new Error(`the guide has no block ${label}`);
  return text;
}

/** `jobs` has the claims of each job, by its ACTIONS_ID_TOKEN_REQUEST_TOKEN. */
async function startIssuer(ca: TestCa, jobs: ReadonlyMap<string, object>): Promise<string> {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const names = { alg: 'RS256', kid: randomUUID(), x5t: 'example-thumbprint' };
  const respond = async ({ pathname, searchParams }: URL, authorization = '') => {
    if (pathname === '/.well-known/jwks')
      return { keys: [{ ...publicKey.export({ format: 'jwk' }), use: 'sig', ...names }] };
    const claims = jobs.get(authorization.replace(/^bearer /i, ''));
    if (pathname !== '/token' || claims === undefined) return undefined;
    const iat = Math.floor(Date.now() / 1000);
    const aud = searchParams.get('audience') ?? 'https://github.com/octo-org';
    const times = { iat, nbf: iat - 600, exp: iat + 300 };
    const jwt = new SignJWT({ iss: GITHUB, aud, jti: randomUUID(), ...times, ...claims });
    return { value: await jwt.setProtectedHeader({ typ: 'JWT', ...names }).sign(privateKey) };
  };
  const { certFile, keyFile } = await ca.certify();
  const [port] = await freePorts(1);
  const origin = `https://127.0.0.1:${port}`;
  const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const server = createServer(tls, ({ headers, url = '' }, response) => {
    void respond(new URL(url, origin), headers.authorization).then((json) =>
      response
        .writeHead(json === undefined ? 401 : 200, { 'content-type': 'application/json' })
        .end(JSON.stringify(json)),
    );
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return origin;
}

test('the history names the job and the commit, and no other job gets in', async ({ skip }) => {
  skip(!findProgram('curl') || !findProgram('jq'), 'curl or jq is not installed');
  const [cwd, ca, jobs] = [temporaryFolder(), await TestCa.create(), new Map<string, object>()];
  const issuer = await startIssuer(ca, jobs);
  const adminTokenFile = join(cwd, 'admin.token');
  writeFileSync(adminTokenFile, 'a'.repeat(43), { mode: 0o600 });
  writeFileSync(join(cwd, 'synod'), `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`, {
    mode: 0o755,
  });
  copyFileSync(ca.caFile, join(cwd, 'ca.crt'));
  const { certFile, keyFile } = await ca.certify();
  const tls = { client: { certFile, keyFile }, peer: { certFile, keyFile, caFile: ca.caFile } };
  const settings = { adminTokenFile, tls };
  const replica = (await layOutCluster({ replicas: 1, https: true, settings })).replica(1);
  // The issuer's CA stands in for the public ones, so the guide's settings need no `caFile`.
  replica.environment = { NODE_EXTRA_CA_CERTS: ca.caFile };
  replica.start();

  const job = parse(block('yaml')).jobs.apply;
  const { run, shell } = job.steps.at(-1);
  expect([job.permissions['id-token'], shell]).toEqual(['write', 'bash']);
  const bash = (commands: string, variables: object) =>
    promisify(execFile)('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', commands], {
      cwd,
      env: {
        ...process.env,
        ...job.env,
        PATH: `${cwd}:${process.env['PATH']}`,
        SYNOD_ENDPOINTS: replica.clientUrl,
        ...variables,
      },
    });
  const asAdmin = async (commands: string) =>
    (await bash(commands, { SYNOD_TOKEN_FILE: adminTokenFile })).stdout;
  const runJob = (claims: typeof PUSH, theme: string) => {
    const requestToken = randomUUID();
    jobs.set(requestToken, claims);
    writeFileSync(join(cwd, 'settings.yaml'), `theme: ${theme}\n`);
    return bash(run, {
      ACTIONS_ID_TOKEN_REQUEST_URL: `${issuer}/token?api-version=2.0`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: requestToken,
      CURL_CA_BUNDLE: ca.caFile,
      GITHUB_SHA: claims.sha,
      RUNNER_TEMP: cwd,
    });
  };

  await eventually(async () => JSON.parse(await asAdmin('synod access --json')).enabled);
  await asAdmin(block('sh token'));
  const trust = JSON.parse(block('json').replace(`${GITHUB}/.well-known`, `${issuer}/.well-known`));
  expect(trust.jwt.issuers).toMatchObject([{ keysUrl: `${issuer}/.well-known/jwks` }]);
  const { configFile } = replica.plan;
  const config = JSON.parse(readFileSync(configFile, 'utf8'));
  writeFileSync(configFile, JSON.stringify({ ...config, ...trust }));
  replica.signal('SIGHUP');
  await eventually(() => replica.wholeLog().includes('jwt.issuers is reloaded'));

  await runJob(PUSH, 'dark');
  for (const other of [
    { repository_id: '75' },
    { ref: 'refs/heads/try', sub: SUBJECT.replace('main', 'try') },
    { event_name: 'pull_request_target', sub: 'repo:octo-org/octo-repo:pull_request' },
  ])
    await expect(runJob({ ...PUSH, ...other }, 'wrong')).rejects.toMatchObject({ code: 7 });

  const history = await asAdmin(block('sh history'));
  for (const text of ['dark', 'deploy', SUBJECT, PUSH.sha]) expect(history).toContain(text);
  expect(history).not.toContain('wrong');
});
