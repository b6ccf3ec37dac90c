/** Somebody with a terminal and `synod --help` finds what they need. */
import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';
import { readCommandLine } from '../../src/process/command-line/word-reader.ts';
import { buildProgram, runCommand } from '../../src/cli/program.ts';

function helpOf(command: Command): string {
  let text = '';
  command.configureOutput({ writeOut: (part) => void (text += part), getOutHelpWidth: () => 80 });
  command.outputHelp();
  return text;
}

const program = buildProgram();
const all = (command: Command): readonly Command[] => [command, ...command.commands.flatMap(all)];
const commands = program.commands.flatMap(all);
const help = helpOf(program);

describe('synod --help', () => {
  test.each([
    ['find the leader', 'synod leader '],
    ['move leadership', 'synod leader transfer 2'],
    ['take a backup', 'synod backup today.backup'],
    ['delete a prefix', 'synod del --prefix logs/'],
  ])('has an example of how to %s', (_, command) => expect(help).toContain(command));

  test('shows the commands first, in groups, each on one line of a terminal', () => {
    const titles = [...help.matchAll(/^(\w.*):$/gm)].map(([, title]) => title);
    expect(titles).toEqual([
      'Keys',
      'Configuration',
      'Locks and leases',
      'Cluster',
      'Server',
      'Learning',
      'Other',
      'Options',
      'Examples',
    ]);
    expect(help.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect(help.match(/^ {10,}\S.*$/gm) ?? []).toEqual([]);
  });
});

test.each(commands.map((command) => [command.name(), command] as const))(
  '%s has a help with an example that names it',
  (name, command) => {
    const [, examples = ''] = helpOf(command).split('\nExamples:\n');
    expect(examples).toMatch(new RegExp(`^  synod .*\\b${name}\\b`, 'm'));
  },
);

test.each([
  ['render --prefix a/', '--json'],
  ['render --prefix a/', '--curl'],
  ['exec --prefix a/', '--json'],
  ['exec --prefix a/', '--curl'],
  ['diff a.json', '--curl'],
  ['apply a.json', '--curl'],
  ['export', '--curl'],
  ['metrics', '--json'],
  ['version', '--curl'],
  ['completion bash', '--json'],
  ['certs folder', '--curl'],
  ['backup verify file', '--curl'],
])('%s refuses %s, so its help does not list it', async (line, flag) => {
  const words = [...line.split(' '), flag];
  await expect(runCommand(buildProgram(), words)).rejects.toThrow(`${flag} has no effect`);
  const text = helpOf(readCommandLine(program, words).command);
  expect(text).toContain('Common options');
  expect(text).not.toContain(flag);
});

test.each([
  ['gte a', 'get'],
  ['leader transfr', 'transfer'],
  ['members ad 4', 'add'],
  ['access slef', 'self'],
  ['lease shwo', 'show'],
  ['fault partitoin 1', 'partition'],
])('a mistyped command gets the one that was probably meant: %s', (typed, meant) => {
  const refusal = new RegExp(`^unknown command '\\w+'; did you mean ${meant}\\?`);
  expect(() => readCommandLine(program, typed.split(' '))).toThrow(refusal);
});
