/** Declares the commands that take configuration from files to keys, and from keys to programs. */
import { type StrictCommand, StrictOption } from '../process/command-line/strict-command.ts';
import { declare, runs, withNote, withAll, withoutCurl } from './command-tree.ts';
import { withGrace } from './coordination-commands.ts';

const SOURCE =
  'SOURCE is a folder with a file for each key, or one file: .env, JSON, YAML or an export.';

export function addConfigCommands(program: StrictCommand): void {
  const diff = declare(
    program,
    {
      usage: 'diff SOURCE --prefix P',
      summary: 'show what "apply" would change',
      description: `${SOURCE} The exit status is 9 if there is a difference.`,
      examples: [
        ['diff app.yaml --prefix app/', ''],
        ['diff config --prefix app/ --show-values | less', 'a pipe gets values only on request'],
      ],
    },
    '<source>',
  );
  withSource(diff)
    .option('--brief', 'show only the keys, also on a terminal')
    .option('--show-values', 'show the values, also outside a terminal and in CI');
  runs(diff, async () => (await import('./config/diff.ts')).diff);

  const apply = declare(
    program,
    {
      usage: 'apply SOURCE --prefix P',
      summary: 'make a prefix match files, in one revision',
      description: `${SOURCE} It writes only what differs, and never a key with a lease or a TTL.`,
      examples: [
        ['apply app.yaml --prefix app/', ''],
        ['apply config --prefix app/ --prune', 'also delete the keys that have no file'],
        ['apply . --prefix app/ --expand --exclude "*.md"', 'a repository of settings'],
      ],
    },
    '<source>',
  );
  withNote(withSource(apply))
    .option('--revision <N>', 'change nothing if one of the keys has changed since this revision')
    .option('--batches', 'if it is too large for one revision, use several')
    .option('-y, --yes', 'on a terminal, do not ask before deleting');
  apply.advice.set('--dry-run', 'to see the changes:  synod diff SOURCE --prefix P');
  runs(apply, async () => (await import('./config/apply.ts')).apply);

  const render = declare(
    program,
    {
      usage: 'render --prefix P | KEY',
      summary: 'write keys into files, and follow them',
      description:
        'The output is always that of one revision. If anything fails, the last good one stays. ' +
        'The commands run in a shell, with the path of the output as "$1".',
      examples: [
        ['render --prefix app/ --to app.json', ''],
        ['render --prefix app/ --to conf --format folder --follow', ''],
        ['render --prefix lb/ --template lb.liquid --var env=prod --to lb.conf', ''],
        ['render certs/web.pem --to web.pem --follow', ''],
      ],
    },
    '[key]',
  )
    .option('--to <path>', 'the file or folder to write (default: standard output)')
    .addOption(
      formatOption(
        'what to write (default: by the name)',
        'folder',
        'env',
        'shell',
        'json',
        'yaml',
      ),
    )
    .option('--template <path>', 'a Liquid template, or a folder of them for a folder of output')
    .addOption(list('--var <name=value>', 'a variable for the template; can be repeated'))
    .option('--mode <octal>', 'permissions, such as 640 (default: as before, or else 600)')
    .option('--check <command>', 'must succeed on the new output before that is used')
    .option('--reload <command>', 'runs after the output has changed, until it succeeds')
    .option('--command-timeout <time>', 'when to stop those two commands', '30s')
    .option('--follow', 'keep running, and write each change');
  runs(withFollowing(render), async () => (await import('./config/render.ts')).render);

  const exec = declare(
    program,
    {
      usage: 'exec --prefix P -- COMMAND',
      summary: 'run COMMAND with a prefix as its environment',
      description: 'In the names of the variables, "/", "." and "-" become "_".',
      examples: [
        ['exec --prefix app/ -- ./server', ''],
        ['exec --prefix all/ --prefix app/ --restart -- ./server', 'later prefixes win'],
      ],
    },
    '[command...]',
  )
    .option('--restart', 'restart COMMAND when its variables change')
    .option('--spread <time>', 'first wait for a random time up to this (default: 5s)')
    .option('--trial <time>', 'go back if COMMAND then fails within this time (default: 10s)')
    .option('--check <command>', 'must succeed with the variables before COMMAND gets them')
    .option('--command-timeout <time>', 'when to stop that command', '30s');
  runs(withFollowing(withGrace(exec, '30s')), async () => (await import('./config/exec.ts')).exec);
}

function formatOption(description: string, ...formats: readonly string[]): StrictOption {
  return new StrictOption('--format <format>', description).choices(formats);
}

function withSource(command: StrictCommand): StrictCommand {
  withoutCurl(command).option('--prefix <prefix>', 'where the keys are, such as app/');
  return withAll(command, 'the whole cluster, in place of a prefix')
    .option('--prune', 'delete the keys of the prefix that the source lacks')
    .option('--expand', 'in a folder, turn JSON, YAML and .env files into a key for each setting')
    .addOption(list('--verbatim <pattern>', 'files that --expand stores as one value each'))
    .addOption(list('--exclude <pattern>', 'files to leave out, as in .gitignore; can be repeated'))
    .option('--upper', 'in a .env file, PORT may change the key "port", as in "render --upper"')
    .addOption(formatOption('of the file (default: by its name)', 'env', 'json', 'yaml', 'export'));
}

function withFollowing(command: StrictCommand): StrictCommand {
  withoutCurl(command).without('--json', `"${command.name()}" prints no response`);
  command.addOption(list('--prefix <prefix>', 'the keys to use; can be repeated'));
  return withAll(command, 'use every key of the cluster')
    .addOption(list('--allow-empty <prefix>', 'this prefix may have no keys').allowEmpty())
    .addOption(list('--allow <variable>', 'a key may set this variable, such as PATH'))
    .option('--upper', 'write the names of variables in upper case')
    .option('--quiet-time <time>', 'wait until nothing has changed for this long', '200ms')
    .option('--max-wait <time>', 'but no longer than this (default: ten quiet times)');
}

function list(flags: string, description: string): StrictOption {
  return new StrictOption(flags, description).repeatable();
}
