/** Helpers for declaring commands. Implementations load lazily, to keep startup fast. */
import type { OptionValues } from 'commander';
import type { StrictCommand } from '../process/command-line/strict-command.ts';
import type { Output } from './output.ts';
import type { Session, SessionOptions } from './session.ts';
import { undecodedVariables } from './undecoded-words.ts';

/** A parsed command invocation: its session, arguments and options. */
export interface Call<Options> {
  readonly session: Session;
  readonly args: readonly string[];
  /** Whether the last argument came after `--`. */
  readonly isAfterDashes?: boolean;
  /** The child program and its arguments. Empty if the command runs no program. */
  readonly program: readonly string[];
  readonly options: Options;
}

/** A command's implementation. Resolves to the exit status, or to nothing for 0. */
type Run<Options> = (call: Call<Options>) => Promise<number | void>;

export interface Declaration {
  /** The command's name and arguments, such as `get KEY`. */
  readonly usage: string;
  /** A summary of at most 50 characters, so that the command list fits in a terminal. */
  readonly summary: string;
  /** Extra detail for the command's own help page. */
  readonly description?: string;
  /** Example command lines, without the leading `synod`, each with an explanation. */
  readonly examples: readonly (readonly [command: string, what: string])[];
}

/** Adds a command. `parameters` use commander's syntax, such as `<key>` and `[value]`. */
export function declare(
  parent: StrictCommand,
  { description, examples, summary, usage }: Declaration,
  ...parameters: readonly string[]
): StrictCommand {
  const [name = '', ...rest] = usage.split(' ');
  const width = Math.max(...examples.map(([command]) => command.length));
  const lines = examples.map(([command, what]) => `  synod ${command.padEnd(width)}  ${what}`);
  const shown = ['Examples:', ...lines.map((line) => line.trimEnd())];
  const sentence = `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`;
  const command = parent
    .command(name)
    .usage(rest.join(' ') || ' ')
    .summary(summary)
    .description(description === undefined ? sentence : `${sentence} ${description}`)
    .addHelpText('after', `\n${shown.join('\n')}`);
  command.examples = shown;
  for (const parameter of parameters) command.argument(parameter);
  return command;
}

/** Commands that change nothing, and whose output shows which cluster they have asked. */
const NAME_THEIR_CLUSTER = new Set(['synod status', 'synod health']);

/** Sets the action of a client command. `load` imports its implementation when it is run. */
export function runs<Options extends OptionValues>(
  command: StrictCommand,
  load: () => Promise<Run<Options>>,
): StrictCommand {
  return command.action(async () => {
    const undecoded = undecodedVariables();
    const own = undecoded.find((name) => name.startsWith('SYNOD_') && !PASSED_ON.test(name));
    if (own !== undefined) command.error(`${own} has bytes that are not UTF-8: correct it`);
    const [run, { openSession }] = await Promise.all([load(), import('./session.ts')]);
    const { args, isAfterDashes = false, program } = command.words;
    process.exitCode = await openSession(command.optsWithGlobals<SessionOptions>(), (session) => {
      for (const name of program.length > 0 ? undecoded : []) {
        session.out.note(`Warning: ${name} is not UTF-8, so ${program[0]} gets it with U+FFFD.`);
      }
      const call = async () => {
        if (!NAME_THEIR_CLUSTER.has(command.fullName)) session.refuseUnclearTarget();
        return run({ session, args, isAfterDashes, program, options: command.opts<Options>() });
      };
      return call().catch((error: unknown) => rethrow(command, error));
    });
  });
}

/** Sets the action of a command that needs no cluster and no context. */
export function runsAlone(
  command: StrictCommand,
  run: (out: Output) => Promise<void>,
): StrictCommand {
  return command.action(async () => {
    const [{ runReported }, { Output }] = await Promise.all([
      import('./session.ts'),
      import('./output.ts'),
    ]);
    const out = new Output(process.stdout, process.stderr, process.env);
    process.exitCode = await runReported(out, () =>
      run(out).catch((error: unknown) => rethrow(command, error)),
    );
  });
}

/** Adds the usage line to usage errors, including those that stand for an error of `src/backup`. */
async function rethrow(command: StrictCommand, error: unknown): Promise<never> {
  const { backupFailure } = await import('./backup/failures.ts');
  const { withSeconds } = await import('./habits.ts');
  return command.throwWithUsage(withSeconds(backupFailure(error), command));
}

/** Adds `--all`, which stands for the empty prefix: that usually comes from an unset variable. */
export function withAll(command: StrictCommand, description: string): StrictCommand {
  command.advice.set('--prefix=', 'if you mean every key of the cluster:  --all');
  return command.option('--all', description);
}

export function withNote(command: StrictCommand): StrictCommand {
  return command.option('--note <text>', 'why you do this, for the history or the audit log');
}

export interface MatchOption {
  readonly ifMatch?: string;
}

export function withMatch(command: StrictCommand): StrictCommand {
  return command.option('--if-match <etag>', 'only if it still has this ETAG from the list');
}

export function withIdentity(command: StrictCommand): StrictCommand {
  return command.option(
    '--identity <file>',
    'private key from age-keygen, for an encrypted backup',
  );
}

/** Adds the options of a command that reads a backup or an archive. */
export function withSourceOptions(
  command: StrictCommand,
  to = 'the moment in an archive',
): StrictCommand {
  return withIdentity(command.option('--to <when>', `${to}: a revision, 10m (ago), or ISO 8601`));
}

export function withRestoreOptions(command: StrictCommand): StrictCommand {
  return withShortRevisions(withSourceOptions(command)).option(
    '--old-rights',
    'also bring back the tokens, passwords and rights that were revoked after that moment',
  );
}

export function withShortRevisions(command: StrictCommand): StrictCommand {
  return command.option(
    '--short-revisions',
    'continue with revisions of 14 digits, for Lua; only if this data was never restored with 15',
  );
}

/** Environment variables that `synod` sets for the programs it runs, but never reads itself. */
const PASSED_ON = /^SYNOD_(EVENT|KEY|VALUE|LAST|FENCE)$/;

/**
 * Marks a command as needing no cluster. Connection options such as `--endpoints` cause a warning
 * rather than an error, because a shell alias may always pass them.
 */
export function withoutCluster(command: StrictCommand): StrictCommand {
  const root = command.scope;
  const ignored = root.options.filter(({ long = '' }) => !/^--(?:json|curl|version)$/.test(long));
  const why = `"${command.name()}" sends no request`;
  for (const { long = '' } of ignored) command.unused.add(long);
  return command.without('--curl', why).hook('preAction', () => {
    for (const { long } of ignored.filter((one) => root.getOptionValue(one.attributeName())))
      command.configureOutput().writeErr?.(`Warning: ${long} has no effect: ${why}.\n`);
  });
}

/** For a command that needs more requests than the one that `--curl` can show. */
export function withoutCurl(command: StrictCommand): StrictCommand {
  return command.without('--curl', `it shows one request, and "${command.name()}" needs several`);
}
