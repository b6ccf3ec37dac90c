/** Declares the lock and lease commands, with their options and help. */
import { type StrictCommand, StrictOption } from '../process/command-line/strict-command.ts';
import { declare, runs, withNote, withoutCurl } from './command-tree.ts';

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
  runs(withNote(withGrace(lock)), async () => (await import('./coordination/lock.ts')).lock);

  const locks = declare(
    program,
    {
      usage: 'locks [PREFIX]',
      summary: 'list the locks that are held, and their holders',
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
  runs(withNote(withGrace(elect)), async () => (await import('./coordination/elect.ts')).elect);

  const register = declare(
    program,
    {
      usage: 'register KEY VALUE | KEY VALUE [--] COMMAND',
      summary: 'keep a key while a service runs',
      description:
        'COMMAND starts at once, and no failure of the cluster stops it. Without one, the key stays ' +
        'until Ctrl-C. With a check, the key is there ' +
        'only while that passes. At a stop, the key goes first. The token needs "write" on the key ' +
        'and on leases:own.',
      examples: [
        ['register web/1 10.0.0.1:80 -- ./server', ''],
        ['register db/1 db1:5432 --check-tcp db1:5432', 'runs elsewhere'],
      ],
    },
    '<key>',
    '<value>',
    '[command...]',
  )
    .option('--ttl <time>', 'how long the key lasts if this machine fails', '10s')
    .option('--check-http <url>', 'passes with a status below 400')
    .option('--check-tcp <host:port>', 'passes if it can connect')
    .option('--check <command>', 'a shell command line, which passes with status 0')
    .option('--check-interval <time>', 'the pause between checks (default: 2s)')
    .option('--check-timeout <time>', 'how long a check may take (default: 2s)')
    .option('--check-failures <N>', 'how many in a row remove the key (default: 3)')
    .option('--drain <time>', "from the key's removal to COMMAND's signal (default: 2s)")
    .without('--json', '"register" prints no data');
  withGrace(withoutCurl(register), '30s');
  runs(withNote(register), async () => (await import('./coordination/register.ts')).register);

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
  runs(withNote(grant), async () => (await import('./coordination/lease.ts')).grant);
  const renew = declare(
    lease,
    {
      usage: 'renew ID',
      summary: 'reset a lease to its full TTL',
      examples: [['lease renew 12', '']],
    },
    '<id>',
  );
  runs(withNote(renew), async () => (await import('./coordination/lease.ts')).renew);
  const revoke = declare(
    lease,
    {
      usage: 'revoke ID',
      summary: 'revoke a lease, and delete its keys',
      examples: [['lease revoke 12', '']],
    },
    '<id>',
  );
  runs(withNote(revoke), async () => (await import('./coordination/lease.ts')).revoke);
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
