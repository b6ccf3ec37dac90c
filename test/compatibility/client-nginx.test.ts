/** The client behind a real nginx with gzip, which weakens ETags and compresses streams. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { startStore } from '../client/store.ts';
import { findProgram, outputOf } from '../harness/compatibility/programs.ts';
import { TOUR_RESULT, tour } from '../support/client-tour.ts';
import { NGINX, startGzipProxy } from '../support/gzip-proxy.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const LIMIT_MS = 500_000;

beforeEach(({ skip }) => skip(NGINX === undefined, 'nginx is not installed'));

test("the client's tests that have a server pass", async () => {
  const files = readdirSync('test/client')
    .map((name) => `test/client/${name}`)
    .filter((file) => readFileSync(file, 'utf8').includes("from './store.ts'"));
  const vitest = [process.execPath, 'node_modules/vitest/vitest.mjs', 'run', '--maxWorkers=1'];
  const output = await outputOf(
    'env',
    ['BEHIND_NGINX=1', 'NO_COLOR=1', ...vitest, ...files],
    '',
    LIMIT_MS,
  );
  expect(output).toContain(`${files.length} passed (${files.length})`);
});

test.for([
  ['bun', '--no-install'],
  ['deno', '--cached-only', '--allow-net=127.0.0.1', '--allow-read'],
])('the main calls work in %s', async ([name = '', ...flags], { skip }) => {
  skip(findProgram(name) === undefined, `${name} is not installed`);
  const { store, url: direct } = await startStore();
  const url = await startGzipProxy(direct);
  await store.put('k', 'v');
  expect((await fetch(`${url}/v1/kv/k`)).headers.get('etag')).toBe('W/"1"');
  const folder = temporaryFolder();
  const file = path.join(folder, 'main.js');
  writeFileSync(
    file,
    `import { connect } from ${JSON.stringify(path.resolve('dist/client/client.js'))};
    console.log(JSON.stringify(await (${String(tour)})(connect('${url}'))));`,
  );
  const offline = [`HOME=${folder}`, 'DO_NOT_TRACK=1', 'DENO_NO_UPDATE_CHECK=1'];
  expect(JSON.parse(await outputOf('env', [...offline, name, 'run', ...flags, file]))).toEqual(
    TOUR_RESULT,
  );
});
