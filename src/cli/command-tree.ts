/** How a command is declared. Its code is only loaded when it runs, so that each one starts quickly. */
import type { Command, OptionValues } from 'commander';
import { programOf } from './coordination/program-words.ts';
import type { Session, SessionOptions } from './session.ts';

/** One call of a command, as the user typed it. */
export interface Call<Options> {
  readonly session: Session;
  readonly args: readonly string[];
  /** The program to run, with its arguments; empty if there is none. */
  readonly program: readonly string[];
  readonly options: Options;
}

/** Resolves with the exit status, if it is not 0. */
type Run<Options> = (call: Call<Options>) => Promise<number | void>;

export interface Declaration {
  /** The name and what follows it: `get KEY`. */
  readonly usage: string;
  /** At most 50 characters, so that the list of all commands fits into a terminal. */
  readonly summary: string;
  /** More about it, for its own help. */
  readonly about?: string;
  /** Without `synod`, and what each does. */
  readonly examples: readonly (readonly [command: string, what: string])[];
}

/** Adds a command. `arguments` are those of commander, such as `<key>` and `[value]`. */
export function declare(
  parent: Command,
  { about, examples, summary, usage }: Declaration,
  ...parameters: readonly string[]
): Command {
  const [name = '', ...rest] = usage.split(' ');
  const width = Math.max(...examples.map(([command]) => command.length));
  const lines = examples.map(([command, what]) => `  synod ${command.padEnd(width)}  ${what}`);
  const sentence = `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`;
  // Only a group has subcommands. `refuseUnknown` explains its arguments better.
  if (parent.parent !== null) parent.allowExcessArguments();
  const command = parent
    .command(name)
    .usage(rest.join(' ') || ' ')
    .summary(summary)
    .description(about === undefined ? sentence : `${sentence} ${about}`)
    .addHelpText('after', `\nExamples:\n${lines.map((line) => line.trimEnd()).join('\n')}`);
  for (const parameter of parameters) command.argument(parameter);
  return command;
}

/** `load` imports the module of the command. */
export function runs<Options extends OptionValues>(
  command: Command,
  load: () => Promise<Run<Options>>,
): Command {
  return command.action(async () => {
    await refuseUnknown(command);
    const [run, { openSession }] = await Promise.all([load(), import('./session.ts')]);
    const program = programOf(command, process.argv);
    const args = command.args.slice(0, command.args.length - program.length);
    process.exitCode = await openSession(command.optsWithGlobals<SessionOptions>(), (session) =>
      run({ session, args, program, options: command.opts<Options>() }),
    );
  });
}

/**
 * commander takes a mistyped subcommand for an argument if its group does something by itself, as
 * `synod leader` does.
 */
async function refuseUnknown({ args, commands, parent }: Command): Promise<void> {
  const [name] = args;
  if (commands.length === 0 || name === undefined) return;
  const { nearestOf } = await import('../config/nearest-name.ts');
  const nearest = nearestOf(
    name,
    commands.map((command) => command.name()),
  );
  parent?.error(`error: unknown command '${name}'${nearest}`);
}
