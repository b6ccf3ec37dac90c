/** No command ignores a word that it was given. The tests walk the whole tree of commands. */
import type { Command } from 'commander';
import { expect, onTestFinished, test } from 'vitest';
import { pathOf, readCommandLine } from '../../src/cli/command-line.ts';
import { buildProgram, runCommand } from '../../src/cli/program.ts';
import { isProgram } from '../../src/cli/programs.ts';

const all = (command: Command): readonly Command[] => [command, ...command.commands.flatMap(all)];

/** A program whose output is kept. */
function watched(): { readonly program: Command; said(): string } {
  let said = '';
  const write = (text: string) => void (said += text);
  const program = buildProgram();
  for (const one of all(program)) one.configureOutput({ writeErr: write, writeOut: write });
  return { program, said: () => said };
}

const { program } = watched();
const commands = program.commands.flatMap(all);

function read(...words: readonly string[]) {
  const { args, command, options, program: run } = readCommandLine(program, words);
  return { command: pathOf(command).join(' '), options, args, program: run };
}

async function run(line: string): Promise<string> {
  onTestFinished(() => void (process.exitCode = undefined));
  const one = watched();
  await runCommand(line.split(' '), one.program);
  return `${process.exitCode ?? 0}: ${one.said()}`;
}

/** Each command with all the arguments that it takes. Programs read their own words. */
const TREE = commands
  .filter((one) => !isProgram(pathOf(one).join(' ')))
  .map((command) => {
    const args = command.registeredArguments
      .map((one) => one.name())
      .filter((one) => one !== 'command');
    const options = [...command.options, ...program.options];
    return { name: pathOf(command).join(' '), args, full: [...pathOf(command), ...args], options };
  });

/** Its meaning as JSON, or the refusal. */
function outcome(...words: readonly string[]): string {
  try {
    return JSON.stringify(read(...words));
  } catch (error) {
    return String(error);
  }
}

test.each(TREE)('$name uses one more word, or refuses it by name', ({ full, name }) => {
  const uses: Record<string, RegExp> = {
    del: /"args":\["keys","surplus"\]/,
    lock: /"program":\["surplus"\]/,
    elect: /"program":\["surplus"\]/,
  };
  const refusal = /too many arguments: "surplus"|unknown command 'surplus'/;
  expect(outcome(...full, 'surplus')).toMatch(uses[name] ?? refusal);
});

test.each(TREE)('$name keeps both values of an option, or refuses it', ({ full, options }) => {
  for (const { long = '', variadic } of options.filter(({ required }) => required)) {
    const both = variadic
      ? `["${long}=a","${long}=b"]`
      : `${long} is given twice, as "a" and as "b"`;
    const expected = long === '--endpoints' ? '["--endpoints=a,b"]' : both;
    expect(outcome(...full, long, 'a', `${long}=b`)).toContain(expected);
    expect(read(...full, long, 'a', long, 'a').options).toEqual([`${long}=a`]);
  }
});

test.each(TREE)('$name takes no option for a value, and no value for a switch', (one) => {
  for (const { long = '', required } of one.options) {
    const words = required ? [long, '--json'] : [`${long}=false`];
    const advice = required ? `write  ${long}=--json` : `${long} takes no value`;
    expect(outcome(...one.full, ...words)).toContain(advice);
  }
});

test.each(TREE)('$name refuses a word that only begins like an option', ({ full }) => {
  for (const word of ['-Vx7q', '-hunter2', '-Vh', '-yes', '-l0l!', '-5x', '--versions']) {
    expect(outcome(...full, word)).toContain(`unknown option '${word}'`);
  }
});

test.each(TREE.filter(({ args }) => args.length > 0))(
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

test.each(program.commands.map((one) => one.name()).filter(isProgram))(
  '%s is not skipped if an option comes first',
  async (name) => {
    expect(await run(`--json ${name} file`)).toMatch(/^2: synod: .* must be the first word/);
  },
);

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
  ['lock -- -job -- ls', { args: ['-job'], program: ['ls'] }],
  ['watch --prefix a -- sh -c b', { args: [], program: ['sh', '-c', 'b'] }],
])('%s has one meaning', (line, meaning) => {
  expect(read(...line.split(' '))).toMatchObject(meaning);
});

test.each([
  ['put k -Xmx1g', 'goes after --:  synod put [OPTIONS] -- ARGUMENTS'],
  ['put k hello world', 'quote a text that has spaces'],
  ['put k -- -x --ttl 5s', 'options go before --'],
  ['put k v --tll 5s', 'did you mean --ttl?'],
  ['put k v --ttl', '--ttl needs a value'],
  ['set a 1', 'synod put KEY VALUE'],
  ['get a --prefix', 'synod ls PREFIX'],
  ['ls -5', "unknown option '-5'"],
  ['put k v --type=', '--type is empty'],
  ['get k --endpoints=', '--endpoints is empty'],
  ['lock job ./run --ttl 30s', '--ttl could be an option of synod or of "./run"'],
  ['lock job --', 'the command after -- is missing'],
  ['watch k --json -- cat', '--json has no effect with a COMMAND'],
  ['watch a b -- cat', '"b" would be ignored'],
  ['help dev now', '"now" would be ignored'],
  ['help nothing', "unknown command 'nothing'"],
  ['certs nowhere --curl', '--curl has no effect'],
  ['completion bash --json', 'a script is not JSON'],
])('%s is refused', async (line, advice) => {
  const said = await run(line);
  expect(said).toMatch(/^2: synod: /);
  expect(said).toContain(advice);
});

test('a command that asks no replica says so', async () => {
  expect(await run('completion --timeout 5s')).toContain('Warning: --timeout has no effect');
});
