/**
 * Runs docker-compose.yml on a real Docker engine with its own project name, so that no other
 * containers and volumes are affected. Skipped without Compose v2.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { addressesOf } from '../../src/dev/local-cluster/data-folder.ts';
import { portsInUse } from '../../src/dev/local-cluster/ports-in-use.ts';
import { runProgram, type Ended } from '../processes/launcher.ts';

const LIMIT_MS = 300_000;
const [, commands = ''] =
  /^```sh docker\n([^]*?)^```$/m.exec(readFileSync('docs/guide/containers.md', 'utf8')) ?? [];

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
if (obstacle !== undefined) console.error(`SKIPPED: docker-compose.yml was not run: ${obstacle}`);

describe.skipIf(obstacle !== undefined)('docker-compose.yml on a real engine', () => {
  const folder = path.join(tmpdir(), `synod-compose-${process.pid}`);
  const override = path.join(folder, 'build.yml');
  const env = {
    ...process.env,
    COMPOSE_PROJECT_NAME: 'synod-test',
    COMPOSE_FILE: ['docker-compose.yml', override].join(path.delimiter),
  };
  const sh = (line: string): Promise<Ended> => runProgram('sh', ['-euc', line], env);
  const succeeds = async (line: string): Promise<string> => {
    const { status, output } = await sh(line);
    if (status !== 0) throw new Error(`${line}: status ${status}\n${output}`);
    return output;
  };
  const fault = (words: string): Promise<Ended> => sh(`scripts/fault ${words} --compose`);
  const volumes = async () => (await succeeds('docker volume ls --quiet')).trim().split('\n');

  beforeAll(async () => {
    // The build may use the network of the machine, which the containers do not need.
    const services = ['secret', 'links', 'replica-1', 'replica-2', 'replica-3'];
    const builds = services.map((name) => `  ${name}: {build: {context: ., network: host}}\n`);
    mkdirSync(folder);
    writeFileSync(override, `services:\n${builds.join('')}`);
    await succeeds('docker compose build');
  }, LIMIT_MS);

  afterAll(async () => {
    await sh('docker compose down --volumes');
    rmSync(folder, { recursive: true });
  }, LIMIT_MS);

  test('runs the commands of docs/guide/containers.md', { timeout: LIMIT_MS }, async () => {
    const before = await volumes();
    const lines = commands.trim().split('\n');
    expect([lines[0], lines.at(-1)]).toEqual(['docker compose up --wait', 'docker compose down']);
    const outputs: string[] = [];
    for (const line of lines) outputs.push(await succeeds(line));
    expect(outputs.join('')).toContain('No acknowledged write was lost.');
    expect(outputs.join('')).toMatch(/replica \d  exited /);
    const left = (await volumes()).filter((name) => !before.includes(name));
    const names = ['replica-1', 'replica-2', 'replica-3', 'secret'];
    expect(left.toSorted()).toEqual(names.map((name) => `synod-test_${name}`));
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
});
