/** `.env` files and exports in `synod apply` and `render`, against a real replica. */
import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { sharedCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { SynodCommand } from './synod-command.ts';

const cluster = sharedCluster({ replicas: 1 });

function open() {
  const cwd = temporaryFolder();
  const command = new SynodCommand([cluster().replica(1).clientUrl]);
  return {
    run: (line: string, ...more: readonly string[]) =>
      command.start([...line.split(' '), ...more], { cwd }).ended,
    write: (name: string, text: string) => fs.writeFileSync(path.join(cwd, name), text),
  };
}

test('PORT changes the key port only with --upper, and adds no second key', async () => {
  const { run, write } = open();
  await run('put a/port 80');
  write('.env', 'PORT=81\n');
  expect(await run('apply .env --prefix a/')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('PORT only with --upper'),
  });
  expect((await run('render --prefix a/ --format env')).stdout).toBe('port=80\n');
  expect(await run('apply .env --prefix a/ --upper')).toMatchObject({ status: 0 });
  expect((await run('render --prefix a/ --format env --upper')).stdout).toBe('PORT=81\n');
});

test('render names the key of a value that no .env file can hold, and exec or a shell file passes it', async () => {
  const { run } = open();
  await run('put b/db/password', `it's "secret"`);
  const { status, stderr, stdout } = await run('render --prefix b/ --format env');
  expect([status, stdout]).toEqual([1, '']);
  expect(stderr).toMatch(/"b\/db\/password"[^]*synod exec/);
  expect(stderr).not.toContain('secret');
  expect((await run('render --prefix b/ --format shell --upper')).stdout).toBe(
    `export DB_PASSWORD='it'\\''s "secret"'\n`,
  );
  expect((await run('exec --prefix b/ -- printenv db_password')).stdout).toBe(`it's "secret"\n`);
});

test('an export that is saved as .json needs --format', async () => {
  const { run, write } = open();
  await run('put c/one 1');
  write('c.json', (await run('export c/')).stdout);
  expect(await run('apply c.json --prefix c/')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('--format export'),
  });
  expect(await run('diff c.json --prefix c/ --format export')).toMatchObject({ status: 0 });
});
