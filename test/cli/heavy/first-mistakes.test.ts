/** Makes newcomers' mistakes with the CLI, and runs the commands that it suggests. */
import { execFileSync } from 'node:child_process';
import { beforeEach, expect, test, vi } from 'vitest';
import { buildProgram, runCommand } from '../../../src/cli/program.ts';
import { CommandError } from '../../../src/process/exit-status.ts';
import { startStore, type StoreFixture } from '../../client/store.ts';

let http: StoreFixture;

beforeEach(async () => {
  http = await startStore();
  for (const key of ['dir/a', "-it's $(id)/b", 'star*']) await http.store.put(key, '7');
});

/** Has a shell split the line, and runs it in this process. */
async function synod(line: string): Promise<{ status: unknown; stdout: string; stderr: string }> {
  const words = execFileSync('sh', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' });
  const said = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    vi.spyOn(process[name], 'write').mockImplementation(
      (text) => ((said[name] += String(text)), true),
    );
  // Commands would leave listeners behind that end the process.
  vi.spyOn(process.stdout, 'once').mockReturnThis();
  try {
    await runCommand(buildProgram(), words.split('\0').slice(0, -1));
    return { status: process.exitCode, ...said };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return { status: error.status, stdout: '', stderr: [error.message, ...error.hints].join('\n') };
  } finally {
    process.exitCode = undefined;
    vi.restoreAllMocks();
  }
}

const typed = (line: string) => synod(`--endpoints ${http.url} ${line}`);

/** The suggestion in `stderr`, which must still name the test's server. */
function meantIn(stderr: string): string {
  const meant = /try: {2}synod (.*)/.exec(stderr)?.[1] ?? stderr;
  expect(meant).toContain(http.url);
  return meant;
}

const bare = (line: string): string => line.replace(/ --endpoints.\S+/, '');

test.each([
  ["ls 'dir/*'", 0, 'ls dir/', 'dir/a\n'],
  ["ls '*'", 0, "ls ''", 'dir/a\n'],
  ["ls 'dir/*.json' --count", 0, 'ls dir/ --count', '1\n'],
  [String.raw`ls -- "-it's \$(id)/*"`, 0, String.raw`ls -- '-it'\''s $(id)/'`, '/b\n'],
  ['get dir/', 3, 'get --prefix dir/', 'dir/a\t7'],
  ["get 'dir/*' --meta", 3, 'get --prefix dir/', 'dir/a\t7'],
  ["get --prefix 'dir/*'", 0, 'get --prefix dir/', 'dir/a\t7'],
  ["export 'dir/*'", 0, 'export dir/', '"dir/a"'],
  ['history dir/', 3, 'history --prefix dir/', 'dir/a'],
  ["history --prefix 'dir/*'", 0, 'history --prefix dir/', 'dir/a'],
  ["watch 'star*' --initial --count 1", 0, 'watch --prefix=star --initial --count=1', 'star*'],
  ["KEYS 'dir/*'", 2, 'ls dir/', 'dir/a\n'],
  ["SCAN 0 MATCH 'dir/*'", 2, 'ls dir/', 'dir/a\n'],
  ['dbsize', 2, 'ls --count', '3'],
  ['GET dir/a', 2, 'get dir/a', '7'],
  ['ttl dir/a', 2, 'get dir/a --meta', 'revision'],
  ["SET k '$1 #2' NX EX 10", 2, "put k '$1 #2' --if-absent --ttl 10s", 'revision'],
  ['set k v px 500', 2, 'put k v --ttl 500ms', 'revision'],
  ['setex k 10 v', 2, 'put k v --ttl 10s', 'revision'],
  ['setnx k v', 2, 'put k v --if-absent', 'revision'],
  ['decrby dir/a 2', 2, 'incr dir/a -2', '5'],
  ['put k 30 --ttl 30', 2, 'put --ttl=30s k 30', 'revision'],
  ['lease grant 60', 2, 'lease grant 60s', /\d/],
  ['kv get -recurse dir/', 2, 'get --prefix dir/', 'dir/a\t7'],
  ['kv get -keys dir/', 2, 'ls dir/', 'dir/a\n'],
  ['get dir/ --prefix --keys-only', 2, 'ls dir/', 'dir/a\n'],
  ['get dir/ --prefix --count-only', 2, 'ls dir/ --count', '1'],
  ['get dir/a --rev=1 -w json', 2, 'get dir/a --revision=1 --json', '"value":"7"'],
  ['get dir/a --print-value-only', 2, 'get dir/a', '7'],
  ['del dir/ --prefix --yes', 2, 'del --prefix dir/ --yes', '1 deleted'],
])('synod %s exits with %i, and suggests %s', async (line, status, meant, result) => {
  const first = await typed(line);
  expect([first.status, bare(meantIn(first.stderr))]).toEqual([status, meant]);
  expect(first.stdout).not.toContain('try:');
  const second = await synod(meantIn(first.stderr));
  expect(second.status).toBe(0);
  expect(second.stdout + second.stderr).toMatch(result);
});

test.each([
  ['ping', 'health'],
  ['info', 'status'],
  ['endpoint health', 'health'],
  ['snapshot save a', 'backup a'],
  ['compaction 1', 'compact 1'],
  ['move-leader 2', 'leader transfer 2'],
])('synod %s suggests %s', async (line, meant) => {
  expect(bare(meantIn((await typed(line)).stderr))).toBe(meant);
});

test.each(["del 'dir/*' --yes", 'del dir/', "del --prefix 'dir/*' --yes"])(
  'synod %s deletes nothing, and suggests a delete that asks first',
  async (line) => {
    const meant = meantIn((await typed(line)).stderr);
    expect([bare(meant), await http.store.count('')]).toEqual(['del --prefix=dir/', 3]);
    await synod(`${meant} --yes`);
    expect([await http.store.get('dir/a'), await http.store.count('')]).toEqual([undefined, 2]);
  },
);

test.each([
  "del '*'",
  "del 'dir/*.tmp'",
  "ls 'star*'",
  'ls none/',
  'get none',
  'put k a b',
  'setex k',
  '--json serve --check',
])('synod %s gets no suggestion', async (line) =>
  expect((await typed(line)).stderr).not.toContain('try:'),
);

test.each([
  ["apply x.json --prefix '' --prune", 'every key of the cluster:  --all'],
  ["del dir/ --prefix '' --yes", 'every key of the cluster:  --all'],
  ['apply conf/ --prefix --prune', 'if a variable stands between them, it is empty'],
  ['diff conf/ --prefix --prune', 'if a variable stands between them, it is empty'],
  ['undo 2 --prefix --yes', 'if a variable stands between them, it is empty'],
])('synod %s does not take its argument for the prefix', async (line, hint) => {
  const { stderr } = await typed(line);
  expect(stderr).toContain(hint);
  expect(stderr).not.toContain('try:');
});
