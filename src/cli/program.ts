/** The whole command as a tree, and how it shows help and mistakes. */
import { readFileSync } from 'node:fs';
import { Command, CommanderError, Help } from 'commander';
import { endWithReader } from '../process/lost-output.ts';
import { onTerminal } from '../process/terminal-text.ts';
import { addClusterCommands } from './cluster-commands.ts';
import { type CommandLine, pathOf, readCommandLine } from './command-line.ts';
import { declare, dispatch, withoutCluster } from './command-tree.ts';
import { addCoordinationCommands } from './coordination-commands.ts';
import { EXIT } from './exit-status.ts';
import { addKeyCommands } from './key-commands.ts';
import { addLearningCommands, addServerCommands } from './server-commands.ts';

const EXAMPLES = `
Examples:
  synod dev                      start a cluster to try things with
  synod put greeting hello       write a value; "synod get greeting" reads it
  synod leader                   who leads
  synod leader transfer 2        let replica 2 lead
  synod backup today.backup      take a backup, and verify it
  synod del --prefix logs/       delete every key that begins with logs/

"synod help COMMAND" shows the options and examples of a command.
The cluster is found at --endpoints or SYNOD_ENDPOINTS, else on this machine.`;

/** These only print, so they have nothing left to do when a reader such as `head` has left. */
const PRINTERS = new Set(['get', 'ls', 'history', 'watch', 'log', 'events']);

export function buildProgram(): Command {
  const program = new Command('synod')
    .usage('COMMAND [ARGUMENTS] [OPTIONS]')
    .description('Keys, locks and leases that survive the loss of machines.')
    .configureHelp({
      showGlobalOptions: true,
      formatHelp: (command, helper) => {
        const text = Help.prototype.formatHelp.call(helper, command, helper);
        return command.parent === null ? withOptionsLast(text) : text;
      },
      commandUsage: (command) => ['synod', ...pathOf(command), command.usage()].join(' ').trim(),
      // Of several forms, the first is enough in a list.
      subcommandTerm: (command) => `${command.name()} ${command.usage().split(' | ')[0]}`.trim(),
      styleTitle: (title) => title.replace('Global Options', 'Options of every command'),
    })
    .configureOutput({
      outputError: (text, write) => write(onTerminal(text.replace(/^error: /, 'synod: '))),
    })
    .showHelpAfterError('("synod help" shows all commands)')
    .hook('preAction', (_root, command) => {
      if (PRINTERS.has(command.name())) endWithReader();
    })
    .exitOverride()
    .helpCommand(false);
  addGlobalOptions(program);
  program.commandsGroup('Keys:');
  addKeyCommands(program);
  program.commandsGroup('Locks and leases:');
  addCoordinationCommands(program);
  program.commandsGroup('Cluster:');
  addClusterCommands(program);
  program.commandsGroup('Server:');
  addServerCommands(program);
  program.commandsGroup('Learning:');
  addLearningCommands(program);
  program.commandsGroup('Other:');
  const versionCommand = declare(program, {
    usage: 'version',
    summary: 'print the version',
    examples: [['version', '']],
  });
  withoutCluster(versionCommand).action(() => printVersion(program));
  const completion = declare(
    program,
    {
      usage: 'completion bash|zsh|fish',
      summary: 'print a script that completes words with Tab',
      examples: [
        ['completion bash > ~/.local/share/bash-completion/completions/synod', ''],
        ['completion fish > ~/.config/fish/completions/synod.fish', ''],
      ],
    },
    '[shell]',
  );
  withoutCluster(completion).action(async (shell: string | undefined) => {
    if (program.opts()['json'] === true) program.error('error: --json: a script is not JSON');
    (await import('./completion.ts')).printScript(program, shell);
  });
  program.helpCommand('help [command]', 'show the options and examples of a command');
  return program.addHelpText('after', EXAMPLES);
}

/** Whoever asks for help wants to know the commands first. */
function withOptionsLast(help: string): string {
  const parts = help.trimEnd().split('\n\n');
  const at = parts.findIndex((part) => part.startsWith('Options:'));
  return `${[...parts.slice(0, at), ...parts.slice(at + 1), parts[at]].join('\n\n')}\n`;
}

function addGlobalOptions(program: Command): void {
  program
    .option('--endpoints <urls>', 'URLs of replicas, with commas (SYNOD_ENDPOINTS)')
    .option('--token-file <file>', 'the file with your token (SYNOD_TOKEN_FILE)')
    .option('--timeout <time>', 'when to give up, such as 10s (SYNOD_TIMEOUT)')
    .option('--cacert <file>', 'the CA of their certificates (SYNOD_CACERT)')
    .option('--cert <file>', 'your own certificate, if they ask (SYNOD_CERT)')
    .option('--key <file>', 'the key of your certificate (SYNOD_CERT_KEY)')
    .option('--json', 'print the JSON of the API')
    .option('--curl', 'print the request for curl instead of sending it')
    .option('-V, --version', 'print the version');
}

export async function runCommand(
  words: readonly string[],
  program = buildProgram(),
): Promise<void> {
  try {
    if (words[0] === 'complete') {
      return await (await import('./completion.ts')).completeWith(program, words);
    }
    await runLine(program, readCommandLine(program, words));
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    process.exitCode = error.exitCode === 0 ? EXIT.done : EXIT.usage;
  }
}

async function runLine(program: Command, line: CommandLine): Promise<void> {
  const { command, options, wantsHelp } = line;
  if (wantsHelp) return command.outputHelp();
  if (options.includes('--version')) {
    program.parseOptions([...options]);
    return printVersion(program);
  }
  if (command === program) return program.help({ error: options.length > 0 });
  await dispatch(program, line);
}

function printVersion(program: Command): void {
  const isJson = program.opts()['json'] === true;
  process.stdout.write(`${isJson ? JSON.stringify({ version: version() }) : version()}\n`);
}

function version(): string {
  const manifest = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8');
  return String(JSON.parse(manifest).version);
}
