/** Declares `synod init` and `synod context`, with their options and help. */
import { type StrictCommand, StrictOption } from '../process/command-line/strict-command.ts';
import type * as ContextCommands from './cluster/context.ts';
import { type Declaration, declare, runs, runsAlone, withRestoreOptions } from './command-tree.ts';
import type { InitOptions } from './init/init.ts';

export function addSetupCommands(program: StrictCommand): void {
  const init = declare(
    program,
    {
      usage: 'init HOST... | --add HOST | --renew WHAT | --restore SOURCE [HOST...]',
      summary: 'write the files of a secured cluster',
      description:
        'Each machine gets a folder with its configuration, its certificate, the secrets and a ' +
        'systemd unit, and you get a context. HOST may end in :PORT for clients; peers use the ' +
        'next port.',
      examples: [
        ['init 10.0.0.1 10.0.0.2 10.0.0.3', ''],
        ['init localhost:7600 localhost:7610 localhost:7620', 'to try it here'],
        ['init --add 10.0.0.4', ''],
        ['init --restore s3://backups/prod', 'after losing all data'],
      ],
    },
    '[hosts...]',
  )
    .standalone()
    .option('--dir <dir>', 'the folder of the cluster', 'synod-cluster')
    .option('--name <name>', 'context name (default: the folder name)')
    .option('--etcd', 'also serve etcd clients, at each client port plus 2')
    .option('--add <host>', 'write the folder of one more machine')
    .addOption(
      new StrictOption('--renew <what>', 'replace these in all folders').choices([
        'certificates',
        'secret',
      ]),
    )
    .option('--restore <source>', "give each machine's folder the data of a backup or archive");
  runsAlone(withRestoreOptions(init), async (out) =>
    (await import('./init/init.ts')).init(init.words.args, init.opts<InitOptions>(), out),
  );
  addContextCommands(program);
}

function addContextCommands(program: StrictCommand): void {
  const context = local('list', program, {
    usage: 'context [add|use|...]',
    summary: 'save clusters, and switch between them',
    examples: [
      ['context add prod --endpoints db1,db2,db3 --cacert ca.crt --token-file my.token', ''],
      ['context use prod', ''],
    ],
  });
  local('add', context, {
    usage: 'add NAME --endpoints URLS',
    summary: 'remember endpoints, CA and token file',
    description:
      'It takes them from the common options or their variables. Your first context is used at once.',
    examples: [
      ['context add prod --endpoints db1,db2,db3 --cacert ca.crt --token-file my.token', ''],
    ],
  }).option('--force', 'replace the context if it exists');
  local('use', context, {
    usage: 'use NAME',
    summary: 'send all later commands to this cluster',
    examples: [
      ['context use prod', ''],
      ['context use local', 'back to the cluster of "synod dev"'],
    ],
  });
  local('list', context, {
    usage: 'list',
    summary: 'show all contexts',
    examples: [['context list', '']],
  }).alias('ls');
  local('remove', context, {
    usage: 'remove NAME',
    summary: 'forget a context; its files stay',
    examples: [['context remove prod', '']],
  }).alias('rm');
  const sync = declare(context, {
    usage: 'sync',
    summary: 'update the endpoints from the current members',
    examples: [['context sync', 'after a replica was added, removed or moved']],
  });
  runs(sync, async () => (await import('./cluster/context.ts')).sync);
}

/** Declares a `synod context` subcommand that only uses the local contexts file. */
function local(
  action: Exclude<keyof typeof ContextCommands, 'noteVariables' | 'sync'>,
  parent: StrictCommand,
  declaration: Declaration,
): StrictCommand {
  const command = declare(parent, declaration, ...(action === 'list' ? [] : ['<name>']));
  const taken = action === 'add' ? /^(endpoints|token-file|cacert|cert|key|force|json)$/ : /^json$/;
  return runsAlone(command, async (out) => {
    command.refuseUnused((name) => !taken.test(name), `with "${command.path.join(' ')}"`);
    const [name = ''] = command.words.args;
    const run = (await import('./cluster/context.ts'))[action];
    run({ name, options: command.optsWithGlobals(), out });
  });
}
