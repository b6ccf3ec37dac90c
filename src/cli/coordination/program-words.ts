/** Which words of a command line are a program that `lock`, `elect` or `watch` runs. */
import type { Command, Option } from 'commander';

/** The name of the last argument of a command that runs a program. */
const PROGRAM = 'command';

/**
 * `lock NAME ls -l` becomes `lock NAME -- ls -l`, so that the program keeps its options. Other
 * command lines stay as they are.
 */
export function withDashes(root: Command, words: readonly string[]): readonly string[] {
  const commandAt = nextOperand(words, 0, root.options);
  const command = root.commands.find((one) => one.name() === words[commandAt]);
  if (command === undefined || !followsName(command)) return words;
  const options = [...root.options, ...command.options];
  const nameAt = nextOperand(words, commandAt + 1, options);
  const programAt = nextOperand(words, nameAt + 1, options);
  if (programAt >= words.length) return words;
  const program = words.slice(programAt);
  // etcdctl would take such an option for its own, and Consul would pass it on.
  const unclear = program.find((word) => takesValue(options, word.replace(/=.*/s, '')));
  if (unclear !== undefined) {
    command.error(
      `error: ${unclear} could be an option of synod or of "${program[0]}": put the options of ` +
        `synod first, and -- before "${program[0]}"`,
    );
  }
  return [...words.slice(0, programAt), '--', ...program];
}

/** The program among the arguments of a command that was parsed; empty if there is none. */
export function programOf(command: Command, words: readonly string[]): readonly string[] {
  if (!runsProgram(command)) return [];
  const dashesAt = words.indexOf('--');
  const afterDashes = dashesAt < 0 ? [] : words.slice(dashesAt + 1);
  const program = followsName(command) ? command.args.slice(1) : afterDashes;
  // In a script, this is a variable that was empty.
  if (program.length === 0 && words.at(-1) === '--') {
    command.error('error: the command after -- is missing');
  }
  return program;
}

function runsProgram(command: Command): boolean {
  return command.registeredArguments.at(-1)?.name() === PROGRAM;
}

/** The key of `watch` may be absent, so there only `--` can tell where the program begins. */
function followsName(command: Command): boolean {
  return runsProgram(command) && command.registeredArguments[0]?.required === true;
}

/** The place of the next word that is neither an option nor its value, if it comes before `--`. */
function nextOperand(words: readonly string[], from: number, options: readonly Option[]): number {
  for (let at = from; at < words.length; at += 1) {
    const word = words[at] ?? '';
    if (word === '--') break;
    if (!/^-./.test(word)) return at;
    if (takesValue(options, word)) at += 1;
  }
  return words.length;
}

function takesValue(options: readonly Option[], word: string): boolean {
  return options.some(({ long, required, short }) => required && (word === long || word === short));
}
