/** Builds the CLI's command tree and formats its help. */
import { Help } from 'commander';
import { type CalledAs, INSTALLED } from '../dev/called-as.ts';
import { runProgram } from '../process/command-line/program-run.ts';
import { StrictCommand, StrictOption } from '../process/command-line/strict-command.ts';
import { type CommandLine, readCommandLine } from '../process/command-line/word-reader.ts';
import { endWithReader } from '../process/lost-output.ts';
import { addClusterCommands } from './cluster-commands.ts';
import { declare, withoutCluster } from './command-tree.ts';
import { addCoordinationCommands } from './coordination-commands.ts';
import { UsageError } from '../process/exit-status.ts';
import { addKeyCommands } from './key-commands.ts';
import { addLearningCommands } from './learning-commands.ts';
import { ownVersion } from './own-version.ts';
import { addQuotaCommands } from './quota-commands.ts';
import { addServerCommands } from './server-commands.ts';
import { addSetupCommands } from './setup-commands.ts';
import { refuseUndecoded } from './undecoded-words.ts';
import { addConfigCommands } from './config-commands.ts';

const EXAMPLES = `
Examples:
  synod dev                      start a cluster to try things with
  synod put greeting hello       write a value; "synod get greeting" reads it
  synod leader                   who leads
  synod leader transfer 2        let replica 2 lead
  synod backup today.backup      take a backup, and verify it
  synod del --prefix logs/       delete every key that begins with logs/

"synod help COMMAND" shows the options and examples of a command.
The cluster is found at --endpoints or SYNOD_ENDPOINTS, else in the current
context, else on this machine.`;

const GROUPS: readonly [string, (program: StrictCommand, calledAs: CalledAs) => void][] = [
  ['Keys:', addKeyCommands],
  ['Configuration:', addConfigCommands],
  ['Locks and leases:', addCoordinationCommands],
  ['Cluster:', addClusterCommands],
  ['Cluster:', addQuotaCommands],
  ['Server:', addSetupCommands],
  ['Server:', addServerCommands],
  ['Learning:', addLearningCommands],
];

/** Commands that only print, and so can exit once a reader such as `head` closes the pipe. */
const PRINTERS = new Set(['get', 'ls', 'history', 'watch', 'log', 'events']);

/** Builds the command tree, stopping early once the command `firstWord` has been declared. */
export function buildProgram(calledAs: CalledAs = INSTALLED, firstWord?: string): StrictCommand {
  const program = new StrictCommand('synod')
    .usage('COMMAND [ARGUMENTS] [OPTIONS]')
    .description('Keys, locks and leases that survive the loss of machines.')
    .configureHelp({
      showGlobalOptions: true,
      formatHelp: (command, helper) => {
        const text = Help.prototype.formatHelp.call(helper, command, helper);
        return command.parent === null ? withOptionsLast(text) : text;
      },
      // The command list shows only the first of several usage forms.
      subcommandTerm: (command) => `${command.name()} ${command.usage().split(' | ')[0]}`.trim(),
      styleTitle: (title) => title.replace('Global Options', 'Common options'),
    })
    .hook('preAction', (_root, command) => {
      if (PRINTERS.has(command.name())) endWithReader();
    })
    .helpCommand(false);
  addGlobalOptions(program);
  // Hints for commands that users of etcd, Consul and Redis type out of habit, where
  // habits.ts has no translation.
  program.advice
    .set('keys', 'to list keys:  synod ls PREFIX')
    .set('endpoint', 'to check the replicas:  synod status, or synod health')
    .set('kv', 'leave "kv" out:  synod put KEY VALUE')
    .set('snapshot', 'to take one:  synod backup FILE; to restore it:  synod restore FILE');
  for (const [title, addCommands] of GROUPS) {
    addCommands(program.commandsGroup(title), calledAs);
    if (program.commands.some((command) => command.name() === firstWord)) return program;
  }
  program.commandsGroup('Other:');
  const versionCommand = declare(program, {
    usage: 'version',
    summary: 'print the version',
    examples: [['version', '']],
  });
  withoutCluster(versionCommand).action(() => printVersion(program.opts()['json'] === true));
  const completion = declare(
    program,
    {
      usage: 'completion bash|zsh|fish',
      summary: 'print a shell completion script',
      examples: [
        ['completion bash > ~/.local/share/bash-completion/completions/synod', ''],
        ['completion fish > ~/.config/fish/completions/synod.fish', ''],
      ],
    },
    '[shell]',
  );
  completion.without('--json', 'a script is not JSON');
  withoutCluster(completion).action(async (shell: string | undefined) => {
    await (await import('./completion.ts')).printScript(program, shell);
  });
  program.helpCommand('help [command]', 'show the options and examples of a command');
  return program.addHelpText('after', EXAMPLES);
}

/** Moves the options to the end of the help, so that the commands come first. */
function withOptionsLast(help: string): string {
  const parts = help.trimEnd().split('\n\n');
  const at = parts.findIndex((part) => part.startsWith('Options:'));
  return `${[...parts.slice(0, at), ...parts.slice(at + 1), parts[at]].join('\n\n')}\n`;
}

function addGlobalOptions(program: StrictCommand): void {
  const endpoints = new StrictOption(
    '--endpoints <urls>',
    'comma-separated replica URLs (SYNOD_ENDPOINTS)',
  );
  program
    .addOption(endpoints.repeatable().argParser(addEndpoints))
    .option('--context <name>', 'a cluster that you have saved (SYNOD_CONTEXT)')
    .option('--token-file <file>', 'the file with your token (SYNOD_TOKEN_FILE)')
    .option('--timeout <time>', 'when to give up, such as 10s (SYNOD_TIMEOUT)')
    .option('--cacert <file>', 'the CA certificate to trust (SYNOD_CACERT)')
    .option('--cert <file>', 'your TLS client certificate (SYNOD_CERT)')
    .option('--key <file>', 'the key of your certificate (SYNOD_CERT_KEY)')
    .option('--json', "print the API's JSON response")
    .option('--curl', 'print the request for curl instead of sending it')
    .option('-V, --version', 'print the version');
}

function addEndpoints(urls: string, earlier: string | undefined): string {
  if (/^[\s,]*$/.test(urls))
    throw new UsageError('--endpoints is empty: give it a value, or leave it out');
  return earlier === undefined || earlier === urls ? urls : `${earlier},${urls}`;
}

export function runCli(words: readonly string[], calledAs: CalledAs): Promise<void> {
  const program = buildProgram(calledAs, words[0]).hook('preAction', (_root, command) => {
    // Prevent prototype pollution, like `node --disable-proto=delete` in the npm scripts.
    const isProgram = command instanceof StrictCommand && command.scope.isStandalone;
    if (isProgram) Reflect.deleteProperty(Object.prototype, '__proto__');
  });
  return runProgram('synod', () => runCommand(program, words));
}

/** Parses and runs a command line. Throws `UsageError` if it is invalid. */
export async function runCommand(program: StrictCommand, words: readonly string[]): Promise<void> {
  if (words[0] === 'complete') {
    return (await import('./completion.ts')).completeWith(program, words);
  }
  refuseUndecoded(words);
  const { command, options, wantsHelp } = await readOrAdvise(program, words);
  if (wantsHelp) {
    await command.loadDetails?.();
    return command.outputHelp();
  }
  const has = (flag: string): boolean => options.some(({ name }) => name === flag);
  if (has('--version')) return printVersion(has('--json'));
  if (command === program) return program.help({ error: options.length > 0 });
  await command.parseAsync([], { from: 'user' });
}

async function readOrAdvise(
  program: StrictCommand,
  words: readonly string[],
): Promise<CommandLine> {
  try {
    return readCommandLine(program, words);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw (await import('./habits.ts')).withMeantCommand(error, buildProgram(), words);
  }
}

function printVersion(isJson: boolean): void {
  const version = ownVersion();
  process.stdout.write(`${isJson ? JSON.stringify({ version }) : version}\n`);
}
