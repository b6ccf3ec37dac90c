/** Declares the cluster commands, with their options and help. */
import { type StrictCommand, StrictOption } from '../process/command-line/strict-command.ts';
import {
  declare,
  runs,
  withMatch,
  withNote,
  withIdentity,
  withoutCluster,
} from './command-tree.ts';

export function addClusterCommands(program: StrictCommand): void {
  const status = declare(program, {
    usage: 'status',
    summary: 'show every replica: role, progress and disk',
    examples: [['status', '']],
  });
  runs(status, async () => (await import('./cluster/status.ts')).status);

  const health = declare(program, {
    usage: 'health',
    summary: 'check the cluster; exit status 8 if a check fails',
    examples: [['health || mail -s "Synod needs you" ops@example.com', '']],
  });
  runs(health, async () => (await import('./cluster/health.ts')).health);

  const metrics = declare(program, {
    usage: 'metrics',
    summary: "print one replica's metrics for Prometheus",
    description: 'The metrics come from the first endpoint that responds.',
    examples: [['metrics --endpoints 10.0.0.2', '']],
  });
  metrics.without('--json', 'metrics are not JSON');
  runs(metrics, async () => (await import('./cluster/status.ts')).metrics);

  const load = declare(program, {
    usage: 'load',
    summary: 'show which tokens and users make the load',
    description: 'It covers both ports of all replicas. Rates are of about the last ten seconds.',
    examples: [
      ['load', ''],
      ['load --total', 'also finds a burst that is over'],
    ],
  }).option('--total', 'show totals instead of rates');
  runs(load, async () => (await import('./cluster/load.ts')).load);

  const logLevel = declare(
    program,
    {
      usage: 'log-level [LEVEL]',
      summary: 'show or change how much the replicas log',
      description: 'It applies to every endpoint, until that replica restarts or gets SIGHUP.',
      examples: [
        ['log-level', ''],
        ['log-level debug --endpoints 10.0.0.2', 'only this replica'],
        ['log-level info', 'the default'],
      ],
    },
    '[level]',
  );
  runs(withNote(logLevel), async () => (await import('./cluster/log-level.ts')).logLevel);

  addLeaderCommands(program);
  addMemberCommands(program);
  addQuorumCommands(program);
  addUpgradeCommands(program);

  const log = declare(
    program,
    {
      usage: 'log [FROM..TO]',
      summary: 'show what the replicas agreed on, slot by slot',
      examples: [
        ['log', 'the last slots'],
        ['log 100..120', ''],
      ],
    },
    '[range]',
  );
  runs(log, async () => (await import('./cluster/log.ts')).log);

  const events = declare(program, {
    usage: 'events',
    summary: 'follow elections and other events',
    examples: [['events', '']],
  }).option('--messages', 'show messages between replicas, too');
  runs(events, async () => (await import('./cluster/events.ts')).events);

  const backup = declare(
    program,
    {
      usage: 'backup DEST | --every TIME DEST | --follow DEST',
      summary: 'back up once, on a schedule, or continuously',
      description:
        'DEST is a file, a folder or s3://BUCKET/PATH. S3 takes the usual variables, such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_PROFILE, AWS_REGION and AWS_ENDPOINT_URL.',
      examples: [
        ['backup today.backup', ''],
        ['backup today.backup.gz', 'gzipped'],
        ['backup - | ssh vault "cat > today.backup"', 'to standard output'],
        ['backup verify today.backup', 'verify an existing backup'],
        ['backup --every 1h --keep 24 /var/backups/synod', 'runs until it is stopped'],
        ['backup --follow s3://backups/prod', 'can restore any moment'],
      ],
    },
    '[place]',
  )
    .option('--every <time>', 'take a backup at this interval (with --follow: 1d)')
    .option('--keep <N>', 'with --every: number of backups to keep (default: 24)')
    .option('--follow', 'keep an archive of backups and the log between them')
    .option('--retain <time>', 'with --follow: how far back it reaches (default: 7d)')
    .option('--name <name>', 'what warnings call this schedule (default: DEST)')
    .addOption(
      new StrictOption(
        '--encrypt-to <recipient>',
        'encrypt for this public key of age; may be repeated',
      ).repeatable(),
    )
    .option('--force', 'replace the file if it exists');
  runs(backup, async () => (await import('./backup/backup.ts')).backup);

  const verify = declare(
    backup,
    {
      usage: 'verify SOURCE|-',
      summary: 'check a backup or an archive',
      description:
        'For an archive, it shows the periods that can be restored. A backup may be gzipped, or come from a pipe. Needs no cluster.',
      examples: [['backup verify today.backup', '']],
    },
    '<file>',
  ).option('--replay', 'also rebuild the data in TMPDIR, as a restore would');
  runs(
    withoutCluster(withIdentity(verify)),
    async () => (await import('./backup/verify.ts')).verifyBackup,
  );

  const retire = declare(
    backup,
    {
      usage: 'retire DEST',
      summary: 'stop expecting backups at a destination',
      description:
        'DEST is as you gave it to "synod backup", or as "synod health" shows it. Stop its schedule first. No file is deleted.',
      examples: [['backup retire s3://backups/old', '']],
    },
    '<place>',
  );
  runs(withNote(retire), async () => (await import('./backup/destinations.ts')).retire);

  const compact = declare(
    program,
    {
      usage: 'compact REVISION|now',
      summary: 'discard the history before a revision',
      description: 'Older revisions can no longer be read or watched. No key changes.',
      examples: [
        ['compact 42', 'revision 42 stays readable'],
        ['compact now', 'keep only the current revision'],
        ['compact 5000 --raise', 'continue above the revisions of another store'],
      ],
    },
    '<revision>',
  ).option('--raise', 'if the store is below that revision, jump there');
  runs(withNote(compact), async () => (await import('./cluster/compact.ts')).compact);

  addAccessCommands(program);

  const certs = declare(
    program,
    {
      usage: 'certs DIR --host NAME...',
      summary: 'make certificates for TLS, and their CA',
      examples: [['certs ./certs --host db1.example.com 10.0.0.1', '']],
    },
    '<dir>',
  )
    .option('--host <name...>', 'names and addresses of the replicas')
    .option('--name <name>', "base name of the replica's files (default: replica)")
    .option('--user <name>', 'make only a client certificate, for this user or token')
    .option('--days <N>', 'how long the certificates are valid', '365')
    .option('--force', 'replace certificates that exist; the CA stays');
  runs(withoutCluster(certs), async () => (await import('./cluster/certs.ts')).certs);
}

function addLeaderCommands(program: StrictCommand): void {
  const leader = declare(program, {
    usage: 'leader [transfer]',
    summary: 'show the leader, or transfer leadership',
    examples: [
      ['leader', ''],
      ['leader transfer 2', 'replica 2 leads from now on'],
    ],
  });
  runs(leader, async () => (await import('./cluster/leader.ts')).leader);
  const transfer = declare(
    leader,
    {
      usage: 'transfer [REPLICA]',
      summary: 'transfer leadership to REPLICA, or to any voter',
      examples: [
        ['leader transfer', 'before you stop the leader'],
        ['leader transfer 2', ''],
      ],
    },
    '[replica]',
  );
  runs(withChange(transfer), async () => (await import('./cluster/leader.ts')).transfer);
}

function addMemberCommands(program: StrictCommand): void {
  const members = declare(program, {
    usage: 'members [add|remove|...]',
    summary: 'show or change the members of the cluster',
    examples: [
      ['members', ''],
      ['members add 4 http://10.0.0.4:7601 http://10.0.0.4:7600', ''],
      ['members remove 3 --dry-run', 'preview the effect'],
    ],
  });
  runs(members.alias('member'), async () => (await import('./cluster/members.ts')).members);
  const list = declare(members, {
    usage: 'list',
    summary: 'show the members',
    examples: [['members list', '']],
  }).alias('ls');
  runs(list, async () => (await import('./cluster/members.ts')).members);
  const add = declare(
    members,
    {
      usage: 'add REPLICA PEER_URL CLIENT_URL',
      summary: 'add a replica; it votes once it has caught up',
      examples: [['members add 4 http://10.0.0.4:7601 http://10.0.0.4:7600', '']],
    },
    '<replica>',
    '<peerUrl>',
    '<clientUrl>',
  ).option('--non-voting', 'add it as a non-voting member, to promote later');
  runs(withChange(add), async () => (await import('./cluster/members.ts')).add);
  const remove = declare(
    members,
    {
      usage: 'remove REPLICA',
      summary: 'remove a replica',
      examples: [['members remove 3', '']],
    },
    '<replica>',
  ).option('-y, --yes', 'skip the confirmation prompt');
  runs(withChange(remove), async () => (await import('./cluster/members.ts')).remove);
  const promote = declare(
    members,
    {
      usage: 'promote REPLICA',
      summary: 'let a non-voting member vote',
      examples: [['members promote 4', '']],
    },
    '<replica>',
  );
  runs(withChange(promote), async () => (await import('./cluster/members.ts')).promote);
  const replace = declare(
    members,
    {
      usage: 'replace OLD REPLICA PEER_URL CLIENT_URL',
      summary: 'replace a member with a new replica',
      description: 'Use the same id twice if the replica only lost its disk.',
      examples: [['members replace 3 4 http://10.0.0.4:7601 http://10.0.0.4:7600', '']],
    },
    '<old>',
    '<replica>',
    '<peerUrl>',
    '<clientUrl>',
  );
  runs(withChange(replace), async () => (await import('./cluster/members.ts')).replace);
  const move = declare(
    members,
    {
      usage: 'move REPLICA PEER_URL CLIENT_URL',
      summary: 'tell the cluster the new address of a replica',
      examples: [['members move 3 http://10.0.0.9:7601 http://10.0.0.9:7600', '']],
    },
    '<replica>',
    '<peerUrl>',
    '<clientUrl>',
  );
  runs(withChange(move), async () => (await import('./cluster/members.ts')).move);
  addApplyCommand(members);
  addReadLeaseCommand(members);
  addPriorityCommand(members);
}

function addApplyCommand(members: StrictCommand): void {
  const apply = declare(
    members,
    {
      usage: 'apply FILE|-',
      summary: 'take the cluster to a declared list of members',
      description:
        'FILE is a JSON array of members, or the configuration file of a replica. A member has id, peerUrl and clientUrl, and may have role, priority and readLeaseMs. It is safe to interrupt and to repeat this.',
      examples: [
        ['members apply members.json --dry-run', 'list the steps'],
        ['members apply members.json --yes --json', 'for scripts'],
      ],
    },
    '<file>',
  )
    .option('--dry-run', 'list the steps, and change nothing')
    .option('--wait <duration>', 'how long to wait for replicas, in all (default: 5m)')
    .option('-y, --yes', 'remove members without a confirmation prompt');
  runs(withNote(apply), async () => (await import('./cluster/apply/apply.ts')).apply);
}

function addPriorityCommand(members: StrictCommand): void {
  const priority = declare(
    members,
    {
      usage: 'priority REPLICA NUMBER',
      summary: 'say which members should lead',
      description: 'A healthy voter takes over from a leader with a lower priority.',
      examples: [
        ['members priority 2 10', 'prefer replica 2'],
        ['members priority 2 0', 'the default'],
      ],
    },
    '<replica>',
    '<number>',
  );
  runs(withChange(priority), async () => (await import('./cluster/members.ts')).priority);
}

function addReadLeaseCommand(members: StrictCommand): void {
  const lease = declare(
    members,
    {
      usage: 'read-lease REPLICA on|off',
      summary: 'let a member serve lease reads on its own',
      description:
        'Every write then waits for this member. If it fails, writes stall for the length of the lease. The clocks must have bounded drift.',
      examples: [
        ['members read-lease 3 on', ''],
        ['members read-lease 3 off', 'also while replica 3 is down'],
      ],
    },
    '<replica>',
    '<state>',
  ).option('--length <duration>', 'the length of the lease; 1s by default');
  runs(withChange(lease), async () => (await import('./cluster/members.ts')).readLease);
}

function addQuorumCommands(program: StrictCommand): void {
  const quorums = declare(program, {
    usage: 'quorums [set]',
    summary: 'show or change how many voters must agree',
    examples: [['quorums', '']],
  });
  runs(quorums, async () => (await import('./cluster/quorums.ts')).quorums);
  const set = declare(
    quorums,
    {
      usage: 'set PHASE1 PHASE2',
      summary: 'set the quorum sizes for elections and writes',
      description: 'Their sum must be greater than the number of voters.',
      examples: [['quorums set 4 2 --dry-run', 'for five voters: faster writes']],
    },
    '<phase1>',
    '<phase2>',
  );
  runs(withChange(set), async () => (await import('./cluster/quorums.ts')).set);
}

function addUpgradeCommands(program: StrictCommand): void {
  const upgrade = declare(program, {
    usage: 'upgrade [check|finish]',
    summary: 'show the versions, or finish an upgrade',
    examples: [['upgrade', '']],
  });
  runs(upgrade, async () => (await import('./cluster/upgrade.ts')).upgrade);
  const check = declare(upgrade, {
    usage: 'check',
    summary: 'exit with 8 if this version cannot upgrade the cluster without a pause',
    examples: [['upgrade check', "with the new version's command"]],
  });
  runs(check, async () => (await import('./cluster/upgrade.ts')).check);
  const finish = declare(upgrade, {
    usage: 'finish',
    summary: "enable the new version's features; irreversible",
    examples: [
      ['upgrade finish --dry-run', 'check the requirements'],
      ['upgrade finish', 'once every replica runs the new version'],
    ],
  }).option('-y, --yes', 'skip the confirmation prompt');
  runs(withChange(finish), async () => (await import('./cluster/upgrade.ts')).finish);
}

function addAccessCommands(program: StrictCommand): void {
  const access = declare(program, {
    usage: 'access [add|remove|...]',
    summary: 'show or change tokens and what they may do',
    examples: [
      ['access add web --write keys:app/ --read cluster --output web.token', ''],
      ['get app/name --token-file web.token', ''],
    ],
  });
  runs(access, async () => (await import('./cluster/access.ts')).access);
  const add = declare(
    access,
    {
      usage: 'add NAME --read|--write WHAT...',
      summary: 'make a token, and print it',
      description:
        'WHAT is keys:PREFIX, locks:PREFIX, leases:own, keys, locks or leases (all of them), cluster or access. Writing includes reading.',
      examples: [
        ['access add web --write keys:app/ leases:own --output web.token', ''],
        ['access add monitor --read cluster --ttl 90d', ''],
      ],
    },
    '<name>',
  ).option('--ttl <duration>', 'the token expires after this time (default: never)');
  runs(
    withNote(withOutput(withRules(add))),
    async () => (await import('./cluster/access.ts')).addToken,
  );
  const change = declare(
    access,
    {
      usage: 'change NAME [--read|--write WHAT...] [--rate N]',
      summary: "change a token's rules or rate limits",
      description:
        'The rules that you give replace all others. Without any, the rules stay, and so does a rate that you leave out. With user:NAME, it changes the rate limits of an etcd user.',
      examples: [
        ['access change web --write keys:app/ --write locks:app/', ''],
        ['access change web --read keys:app/ --if-match 4503599627370496', 'unless it has changed'],
        ['access change web --rate none', 'remove that limit'],
        ['access change user:ann --rate 50 --byte-rate 100KiB', ''],
      ],
    },
    '<name>',
  );
  runs(
    withNote(withMatch(withRules(change))),
    async () => (await import('./cluster/access.ts')).changeToken,
  );
  const renew = declare(
    access,
    {
      usage: 'renew NAME',
      summary: "rotate a token's secret, and print the new one",
      examples: [
        ['access renew web --output web.token', ''],
        ['access renew web --ttl 30d --overlap 1h', ''],
      ],
    },
    '<name>',
  )
    .option('--ttl <duration>', 'it expires after this time (default: its last TTL)')
    .option('--overlap <duration>', 'keep the old secret valid for this time');
  runs(
    withNote(withMatch(withOutput(renew))),
    async () => (await import('./cluster/access.ts')).renewToken,
  );
  const remove = declare(
    access,
    {
      usage: 'remove NAME',
      summary: 'revoke a token immediately',
      examples: [['access remove web', '']],
    },
    '<name>',
  ).option('-y, --yes', 'skip the confirmation prompt');
  runs(withNote(withMatch(remove)), async () => (await import('./cluster/access.ts')).removeToken);
  const on = declare(access, {
    usage: 'on',
    summary: 'require a token from every client',
    examples: [['access on', 'undoes "access off"; initially, an admin token turns it on']],
  });
  runs(withNote(on), async () => (await import('./cluster/access.ts')).turnOn);
  const off = declare(access, {
    usage: 'off',
    summary: 'turn access control off; tokens are kept',
    examples: [['access off', '']],
  }).option('-y, --yes', 'skip the confirmation prompt');
  runs(withNote(off), async () => (await import('./cluster/access.ts')).turnOff);
  const users = declare(access, {
    usage: 'users',
    summary: "show etcd's users and their rate limits",
    examples: [['access users', '']],
  });
  runs(users, async () => (await import('./cluster/access.ts')).listUsers);
  const self = declare(access, {
    usage: 'self',
    summary: 'show what your own token may do',
    examples: [['access self', '']],
  });
  runs(self, async () => (await import('./cluster/access.ts')).self);
}

function withChange(command: StrictCommand): StrictCommand {
  return withNote(command).option('--dry-run', 'preview the effect without changing anything');
}

function withRules(command: StrictCommand): StrictCommand {
  return command
    .option('--read <what...>', 'what the token may read')
    .option('--write <what...>', 'what it may read and write')
    .option('--rate <N>', 'rate limit, in requests per second, or none')
    .option('--byte-rate <size>', 'rate limit, in written bytes per second, or none');
}

function withOutput(command: StrictCommand): StrictCommand {
  return command.option('--output <file>', 'write the token to a new file that only you can read');
}
