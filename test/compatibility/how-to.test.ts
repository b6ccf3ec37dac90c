/** The commands and programs of docs/guide/how-to.md, on a cluster from `synod init`. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { GOPATH } from '../harness/compatibility/kubernetes/storage-tests.ts';
import { findProgram, outputOf } from '../harness/compatibility/programs.ts';
import { freeBasePort } from '../processes/launcher.ts';
import { MAIN, SynodCommand } from '../processes/synod-command.ts';
import { WITH_ONE_LOOPBACK } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';

/** Go first compiles gRPC. */
const LIMIT_MS = 600_000;

beforeEach(({ skip }) => skip(...WITH_ONE_LOOPBACK));

/** Starts the three machines of the page on loopback addresses. */
async function startSite() {
  const [cwd, port] = [temporaryFolder(), await freeBasePort()];
  const page = readFileSync('docs/guide/how-to.md', 'utf8').replaceAll(
    /10\.0\.0\.(\d)(:7602)?/g,
    (_, id, etcd) => `127.0.0.${id}:${etcd === undefined ? port : port + 2}`,
  );
  const blocks = (label: string): string => {
    const found = [...page.matchAll(new RegExp(`^\`\`\`${label}\\n([^]*?)^\`\`\`$`, 'gm'))];
    expect(found.length).toBeGreaterThan(0);
    return found.map(([, text]) => text).join('');
  };
  const prelude = `cd '${cwd}'; export HOME="$PWD"; synod() { node '${MAIN}' "$@"; }`;
  const shell = (script: string) => outputOf('sh', ['-euc', `${prelude}\n${script}`], '', LIMIT_MS);
  await shell(`synod init --etcd 127.0.0.1:${port} 127.0.0.2:${port} 127.0.0.3:${port}`);
  for (const id of [1, 2, 3]) {
    const config = `synod-cluster/127.0.0.${id}-${port}/config.json`;
    await new SynodCommand([]).start(['serve', '--config', config], { cwd }).printed('serving');
  }
  await eventually(() => shell('synod health').then(() => true));
  return { blocks, cwd, port, shell };
}

test('the script for the client alone takes its cluster from the environment', async () => {
  const { blocks, port, shell } = await startSite();
  // test/cluster/client.test.ts installs the package.
  const script = blocks('sh project')
    .replace(/^npm install .*/, '')
    .replace("'synod-client'", `'${path.resolve('dist/client/client.js')}'`);
  const variables = `export SYNOD_ENDPOINTS=https://127.0.0.1:${port} \
    SYNOD_CACERT=synod-cluster/operator/ca.crt SYNOD_TOKEN_FILE=synod-cluster/operator/admin-token`;
  expect(await shell(`${variables}\n${script}`)).toBe('hello\n');
});

test("etcd's Go client writes and reads as a user", { timeout: LIMIT_MS }, async ({ skip }) => {
  const hasClient = existsSync(path.join(GOPATH, 'src/go.etcd.io/etcd/client/v3'));
  skip(
    !findProgram('go') || !findProgram('etcdctl') || !hasClient,
    'go, etcdctl or GOPATH is missing',
  );
  const { blocks, cwd, shell } = await startSite();
  writeFileSync(path.join(cwd, 'main.go'), blocks('go'));
  // The sources in GOPATH take the place of the download.
  const offline = `export GOPATH='${GOPATH}' GOCACHE='${process.env['GOCACHE']}' GO111MODULE=off CGO_ENABLED=0`;
  const run = blocks('sh go').replaceAll(/^go mod .*\n/gm, '');
  expect(await shell([blocks('sh user'), offline, run].join('\n'))).toMatch(/\nhello from Go\n$/);
});

test.for([
  { label: 'regions', members: [{ priority: 10 }, {}, { readLeaseMs: 1000 }] },
  { label: 'sites', members: [{ priority: 20 }, { priority: 10 }, {}] },
])('the commands for $label set the members up', async ({ label, members }) => {
  const { blocks, shell } = await startSite();
  await shell(blocks(`sh ${label}`));
  expect(JSON.parse(await shell('synod members --json'))).toMatchObject({ members });
});
