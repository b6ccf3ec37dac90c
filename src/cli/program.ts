/** The whole command as a tree, and how it shows help and mistakes. */
import { readFileSync } from 'node:fs';
import { Command, CommanderError, Help } from 'commander';
import { addClusterCommands } from './cluster-commands.ts';
import { declare } from './command-tree.ts';
import { addCoordinationCommands } from './coordination-commands.ts';
import { withDashes } from './coordination/program-words.ts';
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
      commandUsage: (command) => `${pathOf(command)} ${command.usage()}`.trim(),
      // Of several forms, the first is enough in a list.
      subcommandTerm: (command) => `${command.name()} ${command.usage().split(' | ')[0]}`.trim(),
      styleTitle: (title) => title.replace('Global Options', 'Options of every command'),
    })
    .configureOutput({
      outputError: (text, write) => write(inOwnWords(text)),
    })
    .showHelpAfterError('("synod help" shows all commands)')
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
  declare(program, {
    usage: 'version',
    summary: 'print the version',
    examples: [['version', '']],
  }).action(() => void process.stdout.write(`${version()}\n`));
  declare(program, {
    usage: 'completion bash|zsh|fish',
    summary: 'print a script that completes words with Tab',
    examples: [
      ['completion bash > ~/.local/share/bash-completion/completions/synod', ''],
      ['completion fish > ~/.config/fish/completions/synod.fish', ''],
    ],
  });
  program.helpCommand('help [command]', 'show the options and examples of a command');
  return program.addHelpText('after', EXAMPLES);
}

/** The form that all messages of Synod have. */
function inOwnWords(error: string): string {
  return error
    .replace(/^error: /, 'synod: ')
    .replace(/\n\(Did you mean (.+)\)/, '; did you mean $1');
}

/** Whoever asks for help wants to know the commands first. */
function withOptionsLast(help: string): string {
  const parts = help.trimEnd().split('\n\n');
  const at = parts.findIndex((part) => part.startsWith('Options:'));
  return `${[...parts.slice(0, at), ...parts.slice(at + 1), parts[at]].join('\n\n')}\n`;
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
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
    .option('-V, --version', 'print the version')
    .on('option:version', () => {
      process.stdout.write(`${version()}\n`);
      throw new CommanderError(EXIT.done, 'version', '');
    });
}

export async function runCommand(words: readonly string[]): Promise<void> {
  const program = buildProgram();
  try {
    if (completes(words)) {
      const { completeWith } = await import('./completion.ts');
      return await completeWith(program, words);
    }
    if (words.length === 0) program.help();
    await program.parseAsync(withDashes(program, words), { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    process.exitCode = error.exitCode === 0 ? EXIT.done : EXIT.usage;
  }
}

/** Its help is shown like any other. */
function completes(words: readonly string[]): boolean {
  const [command, first = ''] = words;
  return command === 'complete' || (command === 'completion' && !first.startsWith('-'));
}

function version(): string {
  const manifest = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8');
  return String(JSON.parse(manifest).version);
}
