/**
 * Runs docker-compose.yml on a real Docker engine with its own project name, so that no other
 * containers and volumes are affected. Skipped without Compose v2. TEST_IMAGE names an image to use
 * instead of building one.
 */
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { addressesOf } from '../../src/dev/local-cluster/data-folder.ts';
import { portsInUse } from '../../src/dev/local-cluster/ports-in-use.ts';
import { runProgram, type Ended } from '../processes/launcher.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';

const LIMIT_MS = 300_000;
const IMAGE = process.env['TEST_IMAGE'];

/** A block of commands from the manual, with the volumes of the test's project. */
function recipe(name: string, page = 'docs/guide/containers.md'): string {
  const [, rest] = readFileSync(page, 'utf8').split(`\`\`\`sh ${name}\n`);
  if (rest === undefined) throw new Error(`${page} has no block ${name}`);
  return rest.slice(0, rest.indexOf('```')).replaceAll('synod_', 'synod-test_');
}

const anyReplica = (text = ''): string => text.replaceAll(/:76[012]0/g, '');

/** The reason to skip these tests, or `undefined`. */
async function findObstacle(): Promise<string | undefined> {
  const version = await runProgram('docker', ['compose', 'version', '--short']);
  if (version.status !== 0) return 'docker compose is missing';
  const info = await runProgram('docker', ['info']);
  if (info.status !== 0) return 'no Docker engine answers';
  const taken = await portsInUse(addressesOf({ replicas: 3, port: 7600 }));
  return taken.length === 0 ? undefined : `in use: port ${taken.join(', port ')}`;
}

const obstacle = await findObstacle();

describe('docker-compose.yml on a real engine', () => {
  const folder = path.join(tmpdir(), `synod-compose-${process.pid}`);
  const override = path.join(folder, 'build.yml');
  // Compose reads the `.env` beside its file, which must not be the developer's.
  const copy = path.join(folder, 'docker-compose.yml');
  const env = {
    ...process.env,
    COMPOSE_PROJECT_NAME: 'synod-test',
    COMPOSE_FILE: [copy, override].join(path.delimiter),
  };
  const sh = (line: string): Promise<Ended> => runProgram('sh', ['-euc', line], env);
  const succeeds = async (line: string): Promise<string> => {
    const { status, output } = await sh(line);
    if (status !== 0) throw new Error(`${line}: status ${status}\n${output}`);
    return output;
  };
  /** Runs commands in the folder that has the `.env`. */
  const run = (lines = ''): Promise<string> =>
    succeeds(`cd '${folder}'; exec </dev/null\n${lines}`);
  const logs = (service: string, text: string): Promise<true> =>
    waitFor(async () => (await run(`docker compose logs ${service}`)).includes(text) || undefined, {
      what: `"${text}" from ${service}`,
      limitMs: 60_000,
      everyMs: 1_000,
    });
  /** Runs a block whose comment tells the reader to wait for a line in a log. */
  const runAround = async (name: string, service: string, text: string): Promise<void> => {
    const [before, after] = recipe(name).split(/^# when .*\n/m);
    await run(before);
    await logs(service, text);
    await run(after);
  };
  const lose = (id: number): Promise<string> =>
    run(
      `docker compose rm --stop --force replica-${id}; docker volume rm synod-test_replica-${id}`,
    );
  const fault = (words: string): Promise<Ended> => sh(`scripts/fault ${words} --compose`);
  const volumes = async () => (await succeeds('docker volume ls --quiet')).trim().split('\n');

  beforeEach(({ skip }) => skip(obstacle !== undefined, obstacle));

  beforeAll(async () => {
    if (obstacle !== undefined) return;
    // The build may use the network of the machine, which the containers do not need.
    const build = { context: process.cwd(), network: 'host' };
    const source = JSON.stringify({ build, image: IMAGE });
    const services = ['secret', 'links', 'replica-1', 'replica-2', 'replica-3', 'archiver', 'cli'];
    const builds = services.map((name) => `  ${name}: ${source}\n`);
    mkdirSync(folder);
    copyFileSync('docker-compose.yml', copy);
    writeFileSync(override, `services:\n${builds.join('')}`);
    if (IMAGE === undefined) await succeeds(`docker compose build ${services.join(' ')}`);
  }, LIMIT_MS);

  afterAll(async () => {
    if (obstacle !== undefined) return;
    await sh('docker compose down --volumes');
    rmSync(folder, { recursive: true });
  }, LIMIT_MS);

  test('runs the commands of docs/guide/containers.md', { timeout: LIMIT_MS }, async () => {
    const before = await volumes();
    const lines = recipe('docker').trim().split('\n');
    expect([lines[0], lines.at(-1)]).toEqual(['docker compose up --wait', 'docker compose down']);
    const outputs: string[] = [];
    for (const line of lines) outputs.push(await succeeds(line));
    expect(outputs.join('')).toContain('No acknowledged write was lost.');
    expect(outputs.join('')).toMatch(/replica \d  exited /);
    const left = (await volumes()).filter((name) => !before.includes(name));
    const names = ['founded', 'replica-1', 'replica-2', 'replica-3', 'secret'];
    expect(left.toSorted()).toEqual(names.map((name) => `synod-test_${name}`));
  });

  test("the README's fault script gives the README's verdict", { timeout: LIMIT_MS }, async () => {
    const [, verdict] = /^```text\n([^]*?)^```$/m.exec(readFileSync('README.md', 'utf8')) ?? [];
    expect(verdict).toMatch(/PASSED\n$/);
    expect(anyReplica(await succeeds(recipe('docker', 'README.md')))).toContain(
      anyReplica(verdict),
    );
  });

  test('supports each fault, and heal undoes it', { timeout: LIMIT_MS }, async () => {
    await succeeds('docker compose up --wait');
    expect(await fault('partition leader')).toMatchObject({
      status: 0,
      output: expect.stringMatching(/replica \d leads; replicas/),
    });
    expect(await fault('kill 1')).toMatchObject({ status: 0 });
    expect(await fault('pause 1')).toMatchObject({
      status: 1,
      output: expect.stringContaining('replica 1 is not running: exited'),
    });
    expect(await fault('heal')).toMatchObject({
      status: 0,
      output: expect.stringContaining('reach each other directly again'),
    });
    expect(await fault('fill-disk 2')).toMatchObject({ status: 0 });
    expect((await fault('status')).output).toMatch(/^replica 2 .*its disk counts as full$/m);
    expect(await fault('heal')).toMatchObject({ status: 0 });
    expect((await fault('status')).output).not.toContain('counts as full');
    expect(await fault('corrupt 3')).toMatchObject({
      status: 0,
      output: expect.stringMatching(/bits? flipped in (log|state)\//),
    });
    expect(await fault('heal')).toMatchObject({ status: 0 });
  });

  test(
    'a replica that lost its volume rejoins with the request that its message names',
    { timeout: LIMIT_MS },
    async () => {
      await succeeds('docker compose up --wait');
      await succeeds('curl -sS --fail -X PUT -d kept http://127.0.0.1:7600/v1/kv/volume');
      await succeeds('docker compose rm --stop --force replica-3');
      await succeeds('docker volume rm synod-test_replica-3');
      await succeeds('docker compose up --detach');
      const refused = await fault('restart 3');
      expect(refused.status).toBe(1);
      const [call = ''] = /synod members replace .*$/m.exec(refused.output) ?? [];
      await succeeds(`npx ${call}`);
      await succeeds('docker compose up --wait');
      const read = 'http://127.0.0.1:7620/v1/kv/volume?consistency=local';
      expect(await succeeds(`curl -sS --fail --retry 9 --retry-all-errors '${read}'`)).toBe('kept');
    },
  );

  test(
    'the guide leads back from each mishap, with an admin token',
    { timeout: 3 * LIMIT_MS },
    async () => {
      const token = 'a'.repeat(64);
      const ask = (target: string, init: RequestInit = {}): Promise<Response> =>
        fetch(`http://127.0.0.1:7620/v1/${target}`, {
          headers: { authorization: `Bearer ${token}` },
          ...init,
        });
      const put = async (body: string): Promise<void> =>
        expect((await ask('kv/web/a', { method: 'PUT', body })).ok).toBe(true);
      const expectWhole = async (value: string): Promise<void> => {
        await run('docker compose up --wait');
        expect(await (await ask('kv/web/a')).text()).toBe(value);
        const members = [1, 2, 3].map((id) => ({ id, role: 'voter' }));
        expect(await (await ask('cluster')).json()).toMatchObject({ members });
      };

      await run(`docker compose down --volumes; echo SYNOD_ADMIN_TOKEN=${token} > .env`);
      onTestFinished(async () => {
        await run('docker compose down --volumes; rm .env; docker volume rm synod-test_archive');
      }, LIMIT_MS);
      await runAround('compose-archive', 'archiver', 'new base:');
      expect((await ask('kv/web/a', { headers: {} })).status).toBe(401);

      await put('first');
      const deleted = await ask('kv/web/a', { method: 'DELETE' });
      const revision = Number(deleted.headers.get('synod-revision'));
      const [undo, rollback] = recipe('compose-undo')
        .replace('4711', `${revision}`)
        .replace('4710', `${revision - 1}`)
        .split('\n');
      await run(undo);
      await expectWhole('first');
      await put('wrong');
      // A stopping archiver stores the rest of the log.
      await run(`docker compose restart archiver; ${rollback}`);
      await expectWhole('first');

      await lose(3);
      await runAround('compose-volume', 'replica-3', 'synod members replace');
      await expectWhole('first');

      await put('just before the end');
      await run('docker compose down --volumes');
      // A careless start founds an empty cluster, which must not get into the archive.
      await run('docker compose up --detach');
      await logs('archiver', 'needs a new archive');
      await run(recipe('compose-restore'));
      await expectWhole('just before the end');
      await logs('archiver', 'new base:');
      await run('docker compose run --rm cli synod backup verify /archive/2');

      await run('docker compose stop archiver');
      await put('in no archive');
      await lose(1);
      await lose(2);
      await run(recipe('compose-majority'));
      await run(
        recipe('compose-restore')
          .replace('/archive/1', '/archive/rest.backup')
          .replace('/archive/2', '/archive/3'),
      );
      await expectWhole('in no archive');
      await logs('archiver', 'new base:');
      expect(await run('docker compose exec replica-3 ls /data')).toContain('old-');
    },
  );
});
