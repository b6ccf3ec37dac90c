/** Declares the lock and lease commands, with their options and help. */
import { type StrictCommand, StrictOption } from '../process/command-line/strict-command.ts';
import { declare, runs } from './command-tree.ts';

export function addCoordinationCommands(program: StrictCommand): void {
  const lock = declare(
    program,
    {
      usage: 'lock NAME [[--] COMMAND]',
      summary: 'hold a lock while COMMAND runs, or until Ctrl-C',
      description:
        'COMMAND gets SYNOD_FENCE, which "synod put --fence" and the API take. If the lock is lost, ' +
        'COMMAND and its child processes are stopped. Its exit status is passed on.',
      examples: [
        ['lock migration ./migrate.sh', 'one machine at a time'],
        ['lock migration --wait 0s -- ./migrate.sh', 'fail if the lock is held'],
      ],
    },
    '<name>',
    '[command...]',
  )
    .option('--ttl <time>', 'how long the lock outlasts an outage', '10s')
    .option('--wait <time>', 'how long to wait for the lock (default: no limit)');
  runs(withGrace(lock), async () => (await import('./coordination/lock.ts')).lock);

  const locks = declare(
    program,
    {
      usage: 'locks [PREFIX]',
      summary: 'list the locks that are held',
      examples: [['locks', '']],
    },
    '[prefix]',
  );
  runs(locks, async () => (await import('./coordination/lock.ts')).locks);

  const elect = declare(
    program,
    {
      usage: 'elect NAME [[--] COMMAND]',
      summary: 'keep COMMAND running on one machine at a time',
      description:
        'Like "lock", but it stands for election again if it lost the lock. The key NAME says who is ' +
        'elected, as long as somebody is.',
      examples: [
        ['elect scheduler -- ./scheduler', ''],
        ['get scheduler', 'who is elected'],
      ],
    },
    '<name>',
    '[command...]',
  )
    .option('--ttl <time>', 'how long the lock outlasts an outage', '10s')
    .addOption(
      new StrictOption(
        '--value <text>',
        'the value of the key (default: the hostname)',
      ).allowEmpty(),
    );
  runs(withGrace(elect), async () => (await import('./coordination/elect.ts')).elect);

  const lease = declare(program, {
    usage: 'lease grant|renew|...',
    summary: 'manage leases, whose keys expire together',
    examples: [
      ['lease grant 30s', 'prints its id'],
      ['put worker/7 busy --lease 12', ''],
    ],
  });
  const grant = declare(
    lease,
    {
      usage: 'grant TTL',
      summary: 'grant a lease, and print its id',
      examples: [
        ['lease grant 30s', ''],
        ['lease grant 30s --id 4711', 'fails if that lease exists'],
      ],
    },
    '<ttl>',
  ).option('--id <N>', 'the lease id (default: assigned by the server)');
  runs(grant, async () => (await import('./coordination/lease.ts')).grant);
  const renew = declare(
    lease,
    {
      usage: 'renew ID',
      summary: 'reset a lease to its full TTL',
      examples: [['lease renew 12', '']],
    },
    '<id>',
  );
  runs(renew, async () => (await import('./coordination/lease.ts')).renew);
  const revoke = declare(
    lease,
    {
      usage: 'revoke ID',
      summary: 'revoke a lease, and delete its keys',
      examples: [['lease revoke 12', '']],
    },
    '<id>',
  );
  runs(revoke, async () => (await import('./coordination/lease.ts')).revoke);
  const show = declare(
    lease,
    {
      usage: 'show [ID]',
      summary: 'show one lease, or all',
      examples: [['lease show', '']],
    },
    '[id]',
  ).aliases(['list', 'ls', 'timetolive']);
  runs(show, async () => (await import('./coordination/lease.ts')).show);
  const leases = declare(program, {
    usage: 'leases',
    summary: 'list the leases, with their keys',
    examples: [['leases', '']],
  });
  runs(leases, async () => (await import('./coordination/lease.ts')).show);
}

/** Without a default, the option is that of a lock. */
export function withGrace(command: StrictCommand, byDefault?: string): StrictCommand {
  const text = 'the time from SIGTERM to SIGKILL';
  return byDefault === undefined
    ? command.option('--grace <time>', `${text} (default: half the TTL, up to 5s)`)
    : command.option('--grace <time>', text, byDefault);
}
