/** No command ignores a word that it was given. The tests walk the whole tree of commands. */
import { expect, test } from 'vitest';
import { wordOf } from '../../../src/config/flags.ts';
import { buildProgram, runCommand } from '../../../src/cli/program.ts';
import type { StrictCommand } from '../../../src/process/command-line/strict-command.ts';
import { readCommandLine } from '../../../src/process/command-line/word-reader.ts';
import { CommandError } from '../../../src/process/exit-status.ts';
import { parsedCommand } from '../parsed-command.ts';

const all = (one: StrictCommand): readonly StrictCommand[] => [one, ...one.commands.flatMap(all)];

/** A program whose output is kept. */
function watched(): { readonly program: StrictCommand; said(): string } {
  let said = '';
  const write = (text: string) => void (said += text);
  const program = buildProgram();
  for (const one of all(program)) one.configureOutput({ writeErr: write, writeOut: write });
  return { program, said: () => said };
}

const { program } = watched();

function read(...words: readonly string[]) {
  const { command, options, settings, ...sorted } = readCommandLine(program, words);
  return {
    command: command.path.join(' '),
    options: options.map(wordOf),
    settings: settings.map(wordOf),
    ...sorted,
  };
}

/** The exit status, and what was said. */
async function run(line: string): Promise<string> {
  const one = watched();
  try {
    await runCommand(one.program, line.split(' '));
    return `0: ${one.said()}`;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return `${error.status}: ${one.said()}${[error.message, ...error.hints].join('\n')}`;
  }
}

/** Each command with all the arguments that it takes. */
const TREE = program.commands.flatMap(all).map((command) => {
  const { allOptions: options, path, scope, takesSettings } = command;
  const args = command.registeredArguments
    .map((one) => one.name())
    .filter((one) => one !== 'command');
  const { isStandalone } = scope;
  return {
    name: path.join(' '),
    args,
    full: [...path, ...args],
    options,
    isStandalone,
    takesSettings,
  };
});

/** Its meaning as JSON, or the refusal. */
function outcome(...words: readonly string[]): string {
  try {
    return JSON.stringify(read(...words));
  } catch (error) {
    return error instanceof CommandError
      ? [error.message, ...error.hints].join('\n')
      : String(error);
  }
}

test.each(TREE)('$name uses one more word, or refuses it by name', ({ full, name }) => {
  const uses: Record<string, RegExp> = {
    del: /"args":\["keys","surplus"\]/,
    'fault partition': /"args":\["group","surplus"\]/,
    init: /"args":\["hosts","surplus"\]/,
    lock: /"program":\["surplus"\]/,
    elect: /"program":\["surplus"\]/,
    register: /"program":\["surplus"\]/,
  };
  const refusal = /too many arguments: "surplus"|unknown command 'surplus'/;
  expect(outcome(...full, 'surplus')).toMatch(uses[name] ?? refusal);
});

test.each(TREE)('$name keeps both values of an option, or refuses it', ({ full, options }) => {
  for (const { isRepeatable, long = '', variadic } of options.filter(({ required }) => required)) {
    const both =
      variadic || isRepeatable
        ? `["${long}=a","${long}=b"]`
        : `${long} is given twice, as "a" and as "b"`;
    expect(outcome(...full, long, 'a', `${long}=b`)).toContain(both);
    const same = read(...full, long, 'a', long, 'a').options;
    expect(same).toEqual(Array(isRepeatable ? 2 : 1).fill(`${long}=a`));
  }
});

test.each(TREE)('$name takes no option for a value, and no value for a switch', (one) => {
  for (const { long = '', required } of one.options) {
    for (const next of ['--help', long]) {
      const words = required ? [long, next] : [`${long}=false`];
      const advice = required ? `write  ${long}=${next}` : `${long} takes no value`;
      expect(outcome(...one.full, ...words)).toContain(advice);
    }
  }
});

test.each(TREE)('$name refuses a word that only begins like an option', (one) => {
  const { full, takesSettings } = one;
  for (const word of ['-Vx7q', '-hunter2', '-Vh', '-yes', '-l0l!', '-5x', '--versions']) {
    // The configuration refuses a setting that does not exist.
    const isSetting = takesSettings && word.startsWith('--');
    const expected = isSetting ? `"settings":["${word}"]` : `unknown option '${word}'`;
    expect(outcome(...full, word)).toContain(expected);
  }
});

test.each(TREE.filter(({ args, isStandalone }) => args.length > 0 && !isStandalone))(
  '$name fails if what may be an argument asks for help or the version',
  ({ full }) => {
    for (const word of ['-V', '--version', '-h', '--help']) {
      expect(outcome(...full, word)).toMatch(/nothing was done.* after --/s);
    }
  },
);

test.each(TREE)('$name has a help', async ({ name }) => {
  const usage = new RegExp(`^0: Usage: synod ${name}\\b`);
  expect(await run(`help ${name}`)).toMatch(usage);
  expect(await run(`${name} -h`)).toMatch(usage);
});

test.each(['dev', 'serve', 'restore', 'recover', 'fault', 'learn'])(
  '%s takes no option of the clients',
  async (name) => {
    expect(await run(`--json ${name} file`)).toMatch(/^2: --json has no effect with/);
    expect(await run(`help ${name}`)).not.toContain('--endpoints');
  },
);

test('endpoints add up', () => {
  const words = 'get k --endpoints a --endpoints b,c'.split(' ');
  expect(parsedCommand(words).optsWithGlobals()).toEqual({ endpoints: 'a,b,c' });
});

test.each([
  ['put k -5', { args: ['k', '-5'] }],
  ['put k -0.5e3 --ttl 5s', { args: ['k', '-0.5e3'], options: ['--ttl=5s'] }],
  ['put --ttl 5s -- -k -Vx7q', { args: ['-k', '-Vx7q'], options: ['--ttl=5s'] }],
  ['put k -- --', { args: ['k', '--'] }],
  ['put help -', { command: 'put', args: ['help', '-'] }],
  ['--json ls -l0 --start -x', { options: ['--json', '--long', '--null', '--start=-x'] }],
  ['elect a --value=--json', { options: ['--value=--json'] }],
  ['certs d --host a b --force', { options: ['--host=a', '--host=b', '--force'] }],
  ['lock job --ttl 5s df -h', { args: ['job'], options: ['--ttl=5s'], program: ['df', '-h'] }],
  ['lock job npm run x -- --json', { program: ['npm', 'run', 'x', '--', '--json'] }],
  ['lock job -- curl --json a', { options: [], program: ['curl', '--json', 'a'] }],
  ['register -- key value -- ls', { args: ['key', 'value'], program: ['ls'] }],
  ['lock -- job', { args: ['job'], program: [] }],
  ['lock -- -job -- ls', { args: ['-job'], program: ['ls'] }],
  ['restore --data-dir d - --a=b --c', { args: ['-'], settings: ['--data-dir=d', '--a=b', '--c'] }],
  ['serve --check --log-level debug', { options: ['--check'], settings: ['--log-level=debug'] }],
  ['fault --data d skew 2 -5', { command: 'fault skew', args: ['2', '-5'], options: ['--data=d'] }],
  ['fault kill 2 --help', { command: 'fault kill', wantsHelp: true }],
  ['watch --prefix a -- sh -c b', { args: [], program: ['sh', '-c', 'b'] }],
])('%s has one meaning', (line, meaning) => {
  expect(read(...line.split(' '))).toMatchObject(meaning);
});

test.each([
  ['put k -Xmx1g', 'goes after --:  synod put [OPTIONS] -- ARGUMENTS'],
  ['put k hello world', 'quote a string that has spaces'],
  ['put k -- -x --ttl 5s', 'options go before --'],
  ['put k v --tll 5s', 'did you mean --ttl?'],
  ['put k v --ttl', '--ttl needs a value'],
  ['snapshot save a', 'synod backup a'],
  ['get a --keys-only', 'synod ls a'],
  ['ls -5', "unknown option '-5'"],
  ['ls -l0=x', "unknown option '-l0=x'"],
  ['put k v --type=', '--type is empty'],
  ['get k --endpoints=', '--endpoints is empty'],
  ['lock job ./run --ttl 30s', '--ttl could be an option of synod or of "./run"'],
  ['lock -- ./run', 'the name is missing before --'],
  ['elect -- ./run', 'the name is missing before --'],
  ['lock -- sh run.sh', 'the name is missing before --, so "sh" would not run'],
  ['elect -- ./run --dry-run', 'the name is missing before --'],
  ['register -- nice sh run.sh', 'the key is missing before --'],
  ['register -- ./run now', 'the key is missing before --'],
  ['register key -- sleep 1', 'the value is missing before --'],
  ['lock job --', 'the command after -- is missing'],
  ['lock job -- ', 'the command is empty'],
  ['exec --prefix a/ -- ', 'the command is empty'],
  ['lock  -- true', 'the name is empty'],
  ['elect  -- true', 'the name is empty'],
  ['watch k --json -- cat', '--json has no effect with a COMMAND'],
  ['watch a b -- cat', '"b" would be ignored'],
  ['help dev now', '"now" would be ignored'],
  ['get k --endpoints=,', '--endpoints is empty'],
  ['fault status --json', "unknown option '--json'"],
  ['dev --json', '--json: unknown flag'],
  ['dev --fersh', 'did you mean --fresh?'],
  ['dev --log-level', '--log-level needs a value'],
  ['restore a --file b', 'name one backup, not a and b'],
  ['recover', 'name at least one'],
  ['recover --dir', '--dir needs a value'],
  ['recover --dir a b', '--dir PATH --dir PATH'],
  ['recover --dir . --dir .', 'is given twice'],
  ['recover --dir a --slot', 'did you mean --slots?'],
  ['recover --dir a --past-lost', '--past-lost: can only be used with --write or --backup'],
  ['recover --dir a --old-rights', '--old-rights: can only be used with --write or --backup'],
  ['recover --dir a --config c', '--config: can only be used with --write'],
  ['recover --dir a --log-level info', '--log-level: can only be used with --write'],
  [`recover${' --dir a'.repeat(65)}`, 'at most 64 directories'],
  ['help nothing', "unknown command 'nothing'"],
  ['certs nowhere --curl', '--curl has no effect'],
  ['completion bash --json', 'a script is not JSON'],
])('%s is refused', async (line, advice) => {
  const said = await run(line);
  expect(said).toMatch(/^2: /);
  expect(said).toContain(advice);
});

test('a command that asks no replica says so', async () => {
  expect(await run('completion --timeout 5s')).toContain('Warning: --timeout has no effect');
});
