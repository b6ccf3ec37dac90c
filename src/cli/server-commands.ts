/** The commands that run replicas, or work on their data directories. */
import type { CalledAs } from '../dev/called-as.ts';
import type { ClusterFlags } from '../dev/local-cluster/options.ts';
import { wholeNumber } from '../process/command-line/option-values.ts';
import { type StrictCommand, StrictOption } from '../process/command-line/strict-command.ts';
import { refuseWindows, startServer } from '../process/server-loader.ts';
import type { RestoreOptions } from './backup/restore.ts';
import type { RestoreFlags } from './backup/source-options.ts';
import { declare, withRestoreOptions, withShortRevisions } from './command-tree.ts';
import type { RecoveryOptions } from './recover/recover.ts';

const MAX_REPLICAS = 9;
const PORTS_OF_A_REPLICA = 10;
const MAX_PORT = 65_535 - MAX_REPLICAS * PORTS_OF_A_REPLICA;
const NEW_CONFIG = 'the configuration of the new replica; its dataDir must be empty or missing';
const SETTINGS_AND_STATUS = `
It also takes any setting of a replica as a flag: "synod help serve" lists them.
Exit status: 0 if done, 1 if failed, 2 if an option or the configuration is wrong.`;
const DEV_SETTINGS = `
All replicas get the settings that you give as flags or SYNOD_* variables, except
for those that name members, addresses or directories. "synod help serve" lists
them. For example:
  --admin-token-file FILE  turn on access control; or set SYNOD_ADMIN_TOKEN
  --tls-client-cert-file FILE --tls-client-key-file FILE
                           serve clients with TLS; "synod certs DIR" makes such
                           files. --tls-peer-* likewise
  --log-level debug`;

export function addServerCommands(program: StrictCommand, calledAs: CalledAs): void {
  addDev(program, calledAs);
  addServe(program);
  addRestore(program, calledAs);
  addRecover(program);
}

function addDev(program: StrictCommand, calledAs: CalledAs): void {
  const dev = declare(program, {
    usage: 'dev [--replicas 3]',
    summary: 'run a whole cluster here, with its data in ./data',
    description:
      'It prints the log until you press Ctrl-C. The next run continues with the same data, ' +
      'replicas and ports. In a checkout, "npm run cluster" does the same.',
    examples: [
      ['dev', ''],
      ['dev --etcd', 'also for etcd clients, at 7602'],
    ],
  })
    .standalone()
    .withSettings()
    .option(
      '--replicas <N>',
      `number of replicas, 1 to ${MAX_REPLICAS} (default: 3)`,
      wholeNumber({ max: MAX_REPLICAS }),
    )
    .option(
      '--port <base>',
      'client port of replica 1 (default: 7600). Its peers use BASE+1. Replica 2 uses BASE+10 and BASE+11, and so on',
      wholeNumber({ max: MAX_PORT }),
    )
    .option('--data <dir>', 'folder for the data, the logs and the secret (default: ./data)')
    .option('--fresh', 'delete the data of an earlier cluster first')
    .option('--restore <backup>', 'begin a new cluster with the keys of this backup or archive')
    .option(
      '--etcd',
      'also serve etcd clients, at each client port plus 2; the cluster keeps these ports',
    )
    .addHelpText('after', DEV_SETTINGS);
  withRestoreOptions(dev).action(
    async (options: Omit<ClusterFlags, 'restore'> & RestoreFlags & { restore?: string }) => {
      refuseWindows();
      const { identity, oldRights, restore: source, shortRevisions, to, ...flags } = options;
      if (source === undefined && (to ?? identity ?? oldRights ?? shortRevisions) !== undefined)
        dev.error('--to, --identity, --old-rights and --short-revisions require --restore');
      const restore: ClusterFlags['restore'] =
        source === undefined
          ? undefined
          : (await import('./backup/restore.ts')).rehearsal(source, options);
      const { LOCAL, readContexts } = await import('./contexts.ts');
      const { current } = readContexts(process.env);
      const { runCluster } = await import('../dev/cluster.ts');
      const { noteRunningDev } = await import('./running-dev.ts');
      await runCluster({ ...flags, restore }, dev.settingSources, calledAs, (hasDefaultPorts) => {
        noteRunningDev();
        if (current === LOCAL) return;
        const advice = hasDefaultPorts
          ? `To send commands to this cluster:  synod context use ${LOCAL}`
          : 'To send commands to this cluster, set SYNOD_ENDPOINTS as shown below.';
        process.stderr.write(`The current context is "${current}". ${advice}\n`);
      });
    },
  );
}

function addServe(program: StrictCommand): void {
  const serve = declare(program, {
    usage: 'serve --config FILE',
    summary: 'run one replica',
    description:
      'Flags override SYNOD_* variables, variables override the file, and the file overrides the ' +
      'defaults. The secret comes from secretFile or SYNOD_SECRET, and the admin token from ' +
      'adminTokenFile or SYNOD_ADMIN_TOKEN.',
    examples: [
      ['serve --config replica-1.json', ''],
      ['serve --config replica-1.json --check', ''],
    ],
  })
    .standalone()
    .withSettings()
    .option('--config <file>', 'the configuration, in JSON (SYNOD_CONFIG)')
    .option(
      '--check',
      'check the configuration and exit with status 0, or with 2 and the errors; touches no data',
    )
    .option('--version', 'print the version');
  serve.action(() => startServer([...serve.words.options, ...serve.words.settings]));
  serve.loadDetails = async () => {
    const { configSchema } = await import('../config/settings-schema.ts');
    const { settingsOf } = await import('../config/setting-sources.ts');
    serve.optionsGroup('Settings:');
    for (const { defaultsTo, description, flag, variable } of settingsOf(configSchema)) {
      const usual = defaultsTo === undefined ? '' : `default: ${defaultsTo}; `;
      serve.option(`${flag} <value>`, `${description} (${usual}${variable})`);
    }
  };
}

function addRestore(program: StrictCommand, { isInstalled }: CalledAs): void {
  const restore = declare(
    program,
    {
      usage: 'restore FROM --config FILE',
      summary: 'make a new cluster from a backup or archive',
      description:
        'It fills the data directory of one replica, the member with the lowest id. Started on it, ' +
        'that is a new cluster, to which you add the others. FROM is a file, a folder, s3://BUCKET/PATH, or - ' +
        'for standard input. For a cluster from "synod init", use "synod init --restore".',
      examples: [
        ['restore today.backup --config replica-1.json', ''],
        ['restore - --config replica-1.json < today.backup.gz', ''],
        ['restore s3://backups/prod --to 10m --config replica-1.json', ''],
      ],
    },
    '[file]',
  )
    .standalone()
    .withSettings()
    .option('--file <backup>', 'another way to name the backup')
    .option('--config <file>', NEW_CONFIG)
    .addHelpText('after', SETTINGS_AND_STATUS);
  withRestoreOptions(restore).action(async (named: string | undefined, options: RestoreOptions) => {
    refuseWindows();
    const { config, file = named } = options;
    if (isInstalled && [file, config, ...restore.words.settings].every((one) => one === undefined))
      restore.help();
    if (named !== undefined && options.file !== undefined) {
      restore.error(`name one backup, not ${named} and ${options.file}`);
    }
    await (
      await import('./backup/restore.ts')
    ).restore({ ...options, file }, restore.settingSources);
  });
}

function addRecover(program: StrictCommand): void {
  const dir = new StrictOption(
    '--dir <path>',
    'a remaining data directory; repeat it for each one',
  );
  const recover = declare(program, {
    usage: 'recover --dir PATH | --dir PATH --dir PATH ...',
    summary: 'rebuild a cluster that lost most of its replicas',
    description:
      'It shows what is left, and changes nothing. With --write it makes a new cluster of one ' +
      'replica from the best of it. docs/guide/backup.md describes the whole procedure.',
    examples: [
      ['recover --dir /var/lib/synod', 'changes nothing yet'],
      ['recover --dir /var/lib/synod --write --config new-1.json', ''],
    ],
  })
    .standalone()
    .withSettings()
    .addOption(dir.repeatable())
    .option('--slots', 'report every slot separately')
    .option('--scratch <path>', "where to make copies (default: the system's temporary directory)")
    .option(
      '--write',
      'create the data directory named in the configuration, and fence the remaining ones, so that no replica can start on them',
    )
    .option('--backup <file>', 'write the result as a backup instead, for "synod init --restore"')
    .option('--past-lost', 'with --write or --backup: also recover the slots after a lost one')
    .option(
      '--old-rights',
      'with --write or --backup: keep tokens, users and roles despite a lost slot, even those revoked in slots that are not recovered',
    )
    .option('--config <file>', `with --write: ${NEW_CONFIG}`)
    .addHelpText('after', SETTINGS_AND_STATUS);
  withShortRevisions(recover).action(async (options: RecoveryOptions) => {
    refuseWindows();
    if (options.shortRevisions === true && options.write !== true)
      recover.error('--short-revisions requires --write; with --backup, give it to the restore');
    await (await import('./recover/recover.ts')).recover(options, recover.settingSources);
  });
}
