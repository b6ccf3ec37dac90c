/** What `synod render` leaves on disk: for other users, in mounts, and after version 0.8.0. */
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { findProgram } from '../harness/compatibility/programs.ts';
import { sharedCluster } from '../support/cluster.ts';
import { buildRelease, whyNoRelease } from '../support/released-build.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { MAIN, SynodCommand } from '../processes/synod-command.ts';

const WITHOUT_ACLS = [
  process.getuid?.() !== 0 || !findProgram('setfacl'),
  'this needs root and setfacl',
] as const;
const [OWNER, MEMBER, NAMED, STRANGER, GROUP] = [5001, 5002, 5003, 5004, 6000];

const cluster = sharedCluster({ replicas: 1 });
let tests = 0;

async function open() {
  const { clientUrl } = cluster().replica(1);
  const [top, store, prefix] = [temporaryFolder(), connect(clientUrl), `p${(tests += 1)}/`];
  onTestFinished(() => store.close());
  const cwd = path.join(top, 'etc');
  fs.mkdirSync(cwd);
  for (const folder of [top, cwd]) fs.chmodSync(folder, 0o755);
  let version = 0;
  const change = async (...more: readonly string[]): Promise<void> => {
    version += 1;
    for (const name of ['a', 'd/b', ...more]) await store.put(prefix + name, `${version}`);
  };
  await change();
  const start = (
    line: string,
    more: readonly string[] = [],
    command = new SynodCommand([clientUrl]),
  ) => command.start([...line.split(' '), ...more, '--prefix', prefix], { cwd });
  return {
    clientUrl,
    cwd,
    change,
    remove: (name: string) => store.delete(prefix + name),
    start,
    run: (line: string, ...more: readonly string[]) => start(line, more).ended,
    sh: (line: string) => execFileSync('sh', ['-ec', line], { cwd, encoding: 'utf8' }),
    /** Runs `render` at the end of a line of the shell. */
    within: (line: string, to: string) =>
      spawnSync(
        'sh',
        ['-c', `${line} ${process.execPath} ${MAIN} render --prefix ${prefix} --to ${to}`],
        {
          cwd,
          encoding: 'utf8',
          env: { ...process.env, SYNOD_ENDPOINTS: clientUrl },
        },
      ),
    /** Who can read it, by the path of the file itself, which does not pass the rendered folder. */
    readers: (name: string) =>
      [OWNER, MEMBER, NAMED, STRANGER].filter((uid) => {
        const file = fs.realpathSync(path.join(cwd, name));
        return spawnSync('cat', [file], { uid, gid: uid === MEMBER ? GROUP : uid }).status === 0;
      }),
  };
}

const OK = { status: 0 };
const failure = (text: string) => ({ status: 1, stderr: expect.stringContaining(text) });

test.for([
  ['out.json', 'out.json'],
  ['out/ --mode 644', 'out/a'],
  ['out/ --mode 644', 'out/d/b'],
] as const)('the readers stay the same: --to %s, %s', async ([first, file], { skip }) => {
  skip(...WITHOUT_ACLS);
  const { change, readers, run, sh } = await open();
  expect(await run(`render --to ${first}`)).toMatchObject(OK);
  // Each of these would open a file that is simply made anew.
  sh(`for d in .. . $(find . -mindepth 1 -type d); do
    chgrp ${STRANGER} $d; chmod g+s $d; setfacl -d -m u:${STRANGER}:rx $d; done`);
  for (const [commands, expected] of [
    [`chown ${OWNER}:${GROUP} ${file}; chmod 600 ${file}`, [OWNER]],
    [`chmod 640 ${file}`, [OWNER, MEMBER]],
    [`setfacl -m u:${NAMED}:r,g::- ${file}`, [OWNER, NAMED]],
    [`setfacl -m u:${NAMED}:-,g::r,o::r ${file}`, [OWNER, MEMBER, STRANGER]],
  ] as const) {
    sh(commands);
    await change();
    expect(await run(`render --to ${first.split(' ')[0]}`)).toMatchObject(OK);
    expect([commands, readers(file)]).toEqual([commands, expected]);
  }
});

test("a folder's ACL guards its versions, and its default ACL reaches new files", async ({
  skip,
}) => {
  skip(...WITHOUT_ACLS);
  const { change, readers, run, sh } = await open();
  sh(`setfacl -d -m u:${STRANGER}:rx .`);
  await run('render --to out/');
  expect(readers('out/a')).toEqual([]);
  sh(`setfacl -R -b out out/..data/; chgrp -R ${GROUP} out out/..data/
    setfacl -R -m u:${NAMED}:rX,g::-,d:u:${NAMED}:rX,d:g::- out out/..data/`);
  await change('new/c');
  expect(await run('render --to out/')).toMatchObject(OK);
  expect(['out/a', 'out/d/b', 'out/new/c'].map(readers)).toEqual([[NAMED], [NAMED], [NAMED]]);
  sh('chmod 700 out');
  await run('render --to out/');
  expect(readers('out/a')).toEqual([]);
});

test('closing a folder hides its version at once', async ({ skip }) => {
  skip(...WITHOUT_ACLS);
  const { cwd, run, sh } = await open();
  await run('render --to out/ --mode 644');
  const found = () =>
    spawnSync('sh', ['-c', 'cat out/a; find . -type f -exec cat {} +'], {
      cwd,
      uid: STRANGER,
      gid: STRANGER,
    }).stdout.toString();
  expect(found()).toBe('1');
  sh('chmod 700 out');
  expect(found()).toBe('');
});

test('chmod reaches the version with the next render, or at once if it is named', async ({
  skip,
}) => {
  skip(...WITHOUT_ACLS);
  const { readers, run, sh } = await open();
  const everybody = [OWNER, MEMBER, NAMED, STRANGER];
  await run('render --to out/ --mode 644');
  sh('chmod 700 out');
  expect(readers('out/a')).toEqual(everybody);
  await run('render --to out/');
  expect(readers('out/a')).toEqual([]);
  sh('chmod 755 out out/..data/');
  expect(readers('out/a')).toEqual(everybody);
});

test.for([
  ['', 'true'],
  [', also after a render was cut short', 'mkdir .synod-0123abcd-out'],
] as const)('a file that has replaced a link is not overwritten%s', async ([, leftover]) => {
  const { change, run, sh } = await open();
  await run('render --to out/');
  sh(`sed -i s/1/mine/ out/a; ${leftover}`);
  const refused = failure('something has replaced the link "a" with a file');
  expect(await run('render --to out/')).toMatchObject(refused);
  await change();
  expect(await run('render --to out/')).toMatchObject(refused);
  expect(sh('cat out/a out/d/b')).toBe('mine1');
  sh('rm out/a');
  expect(await run('render --to out/')).toMatchObject(OK);
  expect(sh('cat out/a out/d/b')).toBe('22');
});

test.for([
  ['rm out/a', '1'],
  ['rm out/a; echo mine > out/a', '1mine\n'],
] as const)('the value of a deleted key leaves the disk after: %s', async ([commands, left]) => {
  const { remove, run, sh } = await open();
  await run('render --to out/');
  sh(commands);
  await remove('a');
  expect((await run('render --to out/')).stdout).toContain('wrote');
  expect(sh('ls out/..data/')).toBe('d\n');
  expect(sh('find .synod-* out -type f -exec cat {} +')).toBe(left);
  expect((await run('render --to out/')).stdout).toContain('unchanged');
});

test('where the rights cannot be kept, render refuses or says so', async ({ skip }) => {
  skip(...WITHOUT_ACLS);
  const { change, readers, run, sh, within } = await open();
  const withoutChown = 'setpriv --bounding-set -chown --inh-caps -chown';
  await run('render --to out.json');
  sh(`chown ${OWNER}:${GROUP} out.json; chmod 640 out.json`);
  await change();
  expect(within('PATH=/nonexistent', 'out.json')).toMatchObject(failure('or give --mode'));
  expect(within(withoutChown, 'out.json')).toMatchObject(failure(`its group, ${GROUP}`));
  expect(readers('out.json')).toEqual([OWNER, MEMBER]);
  expect(within(`${withoutChown} --groups ${GROUP}`, 'out.json')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining(`user ${OWNER} can now read it only through`),
  });
  expect(readers('out.json')).toEqual([MEMBER]);
});

test('a mount point takes a file or a folder, but cannot be the folder', async ({ skip }) => {
  skip(spawnSync('unshare', ['-m', 'true']).status !== 0, 'this needs a mount namespace');
  const { cwd, sh, within } = await open();
  sh('mkdir volume');
  const mounted = `unshare -m sh -c 'mount --bind volume volume && exec "$@"' -`;
  expect(within(mounted, 'volume/')).toMatchObject(failure('this is a mount point'));
  expect(within(mounted, 'volume/out.json --check true --reload true')).toMatchObject(OK);
  expect(sh('ls -A . volume')).toBe('.:\nvolume\n\nvolume:\nout.json\n');
  expect(within(mounted, 'volume/out/')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining(`a container must mount ${cwd}/volume`),
  });
  expect(sh('cat volume/out/d/b')).toBe('1');
});

test('a second render is refused, until the first has died', async ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux has abstract sockets');
  const { run, sh, start } = await open();
  const first = start('render --to out/ --follow');
  await first.printed('wrote');
  sh('ln -s . alias');
  expect(await run('render --to alias/out/')).toMatchObject(failure('another render writes'));
  expect(await run('render --to other/')).toMatchObject(OK);
  first.signal('SIGKILL');
  await first.ended;
  expect(await run('render --to out/')).toMatchObject(OK);
});

/** Version 0.8.0, whose rendered folder is a link. */
const LINKING_RELEASE = '587d6594';

test.for([
  ['out/', 'out/d/b', 2],
  ['out.json', 'out.json', 1],
] as const)(
  'the output %s of 0.8.0 is taken over, with its pending reload',
  { timeout: 400_000 },
  async ([to, file, entries], { skip }) => {
    const why = whyNoRelease(LINKING_RELEASE);
    skip(why !== undefined, why);
    const { change, clientUrl, cwd, run, sh, start } = await open();
    const { folder, node } = buildRelease(LINKING_RELEASE);
    const main = path.join(folder, path.relative('.', MAIN));
    const old = new SynodCommand([clientUrl], {}, { node, main });
    expect(await start(`render --to ${to} --mode 640`, [], old).ended).toMatchObject(OK);
    await change();
    const failed = await start(`render --to ${to} --reload false`, [], old).ended;
    expect(failed).toMatchObject(failure('the reload failed'));

    const taken = await run(`render --to ${to} --reload`, 'echo reloaded');
    expect(taken).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/unchanged.*reloaded/s),
    });
    expect(fs.lstatSync(path.resolve(cwd, to)).isSymbolicLink()).toBe(false);
    expect(fs.readdirSync(cwd)).toHaveLength(entries);
    await change();
    expect(await run(`render --to ${to}`)).toMatchObject(OK);
    expect(sh(`cat ${file}`)).toContain('3');
    expect(fs.statSync(path.join(cwd, file)).mode & 0o777).toBe(0o640);
    expect(await run(`diff ${to} --prune`)).toMatchObject({ status: 0, stdout: '' });
  },
);
