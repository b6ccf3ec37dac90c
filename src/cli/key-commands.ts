/** Declares the key commands, with their options and help. */
import { type StrictCommand, StrictOption } from '../process/command-line/strict-command.ts';
import {
  declare,
  runs,
  withNote,
  withAll,
  withSourceOptions,
  withoutCurl,
} from './command-tree.ts';

export function addKeyCommands(program: StrictCommand): void {
  const get = declare(
    program,
    {
      usage: 'get KEY',
      summary: 'print the value of a key',
      description: 'It prints the bytes of the value and nothing else.',
      examples: [
        ['get greeting', ''],
        ['get greeting --meta', 'revision, version, type and more'],
        ['get greeting --revision 42', 'the value at that revision'],
        ['get --prefix config/', 'several keys, each with its value'],
      ],
    },
    '<key>',
  )
    .option('--meta', "also show the key's metadata")
    .option('--prefix', 'print all keys that begin with KEY, with their values')
    .option('--revision <N>', 'read the store as it was at this revision');
  get.advice.set('--keys-only', 'to list keys:  synod ls PREFIX');
  runs(withFrom(withKey64(withConsistency(get))), async () => (await import('./keys/get.ts')).get);

  const put = declare(
    program,
    {
      usage: 'put KEY VALUE|-|@FILE',
      summary: 'write a value',
      description:
        'The value is the argument, standard input (-), or the content of a file (@FILE). ' +
        'The key keeps its lease, unless you give --lease or --ttl.',
      examples: [
        ["put greeting 'hello world'", ''],
        ['put config @app.json --type application/json', 'the content of a file'],
        ['put session/7 anna --ttl 30m', 'deleted after half an hour'],
        ['put flags -- -Xmx1g', 'a value that begins with a dash'],
        ['put greeting hi --if-revision 42', 'only if nobody else changed it'],
      ],
    },
    '<key>',
    '[value]',
  )
    .alias('set')
    .option('--ttl <time>', 'delete the key after this time, such as 30s or 2h')
    .option('--lease <id>', 'delete the key when this lease ends; "none" takes its lease away')
    .option('--type <type>', 'media type of the value; text/plain makes a typed key a string')
    .option('--literal', 'take VALUE as it is, even if it is - or begins with @')
    .option('--stdin', 'take standard input for the value, also after --');
  runs(withKey64(withConditions(put)), async () => (await import('./keys/put.ts')).put);

  const del = declare(
    program,
    {
      usage: 'del KEY... | --prefix P',
      summary: 'delete keys, or all keys of a prefix or range',
      description: 'Several keys are deleted together or not at all, after you confirmed it.',
      examples: [
        ['del greeting', ''],
        ['del --prefix logs/2024/', 'every key that begins with logs/2024/'],
        ['del --start logs/2023 --end logs/2025', 'the start is inclusive, the end exclusive'],
        ['del --prefix logs/ --yes', 'for scripts: does not ask'],
        ["del --prefix old/ --note 'moved to new/'", 'the history says why'],
      ],
    },
    '[keys...]',
  )
    .aliases(['rm', 'delete'])
    .option('--prefix <prefix>', 'delete every key that begins with this')
    .option('-y, --yes', 'skip the confirmation prompt');
  runs(
    withKey64(withConditions(withEnds(withAll(del, 'delete every key of the cluster')))),
    async () => (await import('./keys/delete.ts')).del,
  );

  const ls = declare(
    program,
    {
      usage: 'ls [PREFIX]',
      summary: 'list keys',
      examples: [
        ['ls', ''],
        ['ls config/ --long', 'with revision and size'],
        ['ls --delimiter /', 'like folders'],
        ['ls logs/ --count', 'how many there are'],
        ['ls --order revision --descending --limit 10', 'the ten that changed last'],
      ],
    },
    '[prefix]',
  )
    .alias('list')
    .option('--prefix', 'as in etcdctl; PREFIX is a prefix without it too')
    .option('-l, --long', 'show revision, size and remaining time of each key')
    .option('--count', 'print only how many there are')
    .option('--delimiter <text>', 'show keys only up to the next delimiter')
    .option('--limit <N>', 'show at most this many')
    .option('--revision <N>', 'list the store as it was at this revision')
    .option('-0, --null', 'end each key with a zero byte, for xargs -0');
  runs(
    withFrom(withConsistency(withOrderAndFilter(withEnds(ls, { mayBeEmpty: true })))),
    async () => (await import('./keys/list.ts')).list,
  );

  const incr = declare(
    program,
    {
      usage: 'incr KEY [N]',
      summary: 'add to a number, and print the sum',
      examples: [
        ['incr visits', 'add 1'],
        ['incr stock/apples -5', 'subtract 5'],
      ],
    },
    '<key>',
    '[number]',
  );
  runs(
    withKey64(withConditions(incr)),
    async () => (await import('./keys/increment.ts')).increment,
  );

  const watch = declare(
    program,
    {
      usage: 'watch KEY | --prefix P [-- COMMAND]',
      summary: 'print changes, or run COMMAND for each',
      description:
        'COMMAND gets the new value on standard input, and SYNOD_EVENT, SYNOD_KEY, SYNOD_REVISION ' +
        'and SYNOD_VALUE in its environment. It runs for each key of a transaction, and SYNOD_LAST is ' +
        '"true" for the last. To keep a file up to date, use "synod render".',
      examples: [
        ['watch --prefix config/', ''],
        [`watch --prefix app/ -- sh -c '! $SYNOD_LAST || ./notify'`, 'once for each revision'],
        ['watch greeting --since 42', 'everything after revision 42, then what follows'],
      ],
    },
    '[key]',
    '[command...]',
  )
    .addOption(
      new StrictOption('--prefix <prefix>', 'watch every key that begins with this').allowEmpty(),
    )
    .option('--all', 'watch every key')
    .option('--since <revision>', 'begin after this revision, instead of now')
    .option('--initial', 'report the existing keys first')
    .option('--count <N>', 'end after this many changes')
    .option('--stdin', 'never set SYNOD_VALUE');
  runs(
    withKey64(withEnds(watch, { mayBeEmpty: true })),
    async () => (await import('./keys/watch.ts')).watch,
  );

  const txn = declare(
    program,
    {
      usage: 'txn FILE|-',
      summary: 'execute a transaction atomically',
      description: 'FILE has the JSON of POST /v1/txn: {"if":[...],"then":[...],"else":[...]}.',
      examples: [
        ['txn transfer.json', ''],
        [`txn - <<< '{"then":[{"op":"put","key":"a","value":"1"}]}'`, ''],
      ],
    },
    '<file>',
  );
  runs(withWriteOptions(txn), async () => (await import('./keys/transaction.ts')).transaction);

  const history = declare(
    program,
    {
      usage: 'history KEY | --prefix P',
      summary: 'changes of a key or prefix, newest first',
      examples: [
        ['history greeting --limit 5', 'its earlier values'],
        ['history --prefix config/', 'find the revision to undo'],
      ],
    },
    '<key>',
  )
    .option('--prefix', 'show the revisions that changed keys that begin with KEY')
    .option('--limit <N>', 'show at most this many');
  runs(withKey64(history), async () => (await import('./keys/history.ts')).history);

  addUndoCommands(program);

  const exporting = declare(
    program,
    {
      usage: 'export [PREFIX]',
      summary: 'print keys and values, a line of JSON each',
      description:
        'All of them are from the same revision. For a copy of the whole cluster, take a backup.',
      examples: [['export config/ > config.ndjson', '']],
    },
    '[prefix]',
  ).option('--revision <N>', 'export the store as it was at this revision');
  withoutCurl(exporting);
  runs(withFrom(exporting), async () => (await import('./keys/export.ts')).exportKeys);

  const importing = declare(
    program,
    {
      usage: 'import FILE|- | --from-etcd URL | --from-consul URL',
      summary: 'write keys from "export", etcd or Consul',
      description:
        'FILE is from "synod export", "consul kv export" or "etcdctl get -w json". Keys that differ ' +
        'are replaced, unless they have a lease, or a TTL that the file lacks: the exit status is then 4. From a running etcd or Consul, ' +
        'a repeated import writes what differs and deletes the copies of deleted keys. It leaves ' +
        'alone what Synod clients wrote.',
      examples: [
        ['import config.ndjson', ''],
        ['import config.ndjson --dry-run', 'only check and count'],
        ['import --from-etcd http://10.0.0.1:2379', 'with leases'],
        ['import --from-consul http://10.0.0.1:8500', 'with flags'],
      ],
    },
    '[file]',
  )
    .option('--dry-run', 'check and count, and write nothing')
    .option('--leased <how>', 'keys with a lease or session: skip, keep, or a TTL (FILE only)')
    .option('--from-etcd <url>', 'copy the keys and leases of a running etcd')
    .option('--from-consul <url>', 'copy the keys of a running Consul')
    .option('--prefix <prefix>', 'copy only the keys that begin with this')
    .option('--overwrite', 'replace values that Synod clients wrote')
    .option('--allow-empty', 'delete the copies even if Consul shows no keys at all')
    .option('--skip-too-large', 'leave out keys and values that Synod cannot hold')
    .option('--keep-revision', "do not raise the revision above etcd's, which discards the history")
    .option('-y, --yes', 'do not ask before deleting copies or history')
    .option('--from-user <name>', 'etcd user name')
    .option('--from-password-file <file>', 'file with the password of that user')
    .option('--from-token-file <file>', 'file with a Consul token')
    .option('--from-cacert <file>', 'CA that signed the certificate of the source')
    .option('--from-cert <file>', 'client certificate for the source')
    .option('--from-key <file>', 'private key of that certificate');
  runs(withNote(importing), async () => (await import('./keys/import.ts')).importKeys);
}

function addUndoCommands(program: StrictCommand): void {
  const undo = declare(
    program,
    {
      usage: 'undo REVISION[..REVISION]',
      summary: 'reverse the changes of a revision',
      description:
        'It shows what it would write, and asks. Keys that have changed again or that a lease holds are listed and left alone; the exit status is then 4.',
      examples: [
        ['undo 42', ''],
        ['undo 42..57 --prefix config/ --dry-run', 'only show what it would change'],
      ],
    },
    '<revisions>',
  )
    .option('--prefix <prefix>', 'only the keys that begin with this')
    .option('--deletes', 'only bring back deleted keys');
  runs(withUndoOptions(withEnds(undo)), async () => (await import('./keys/undo/undo.ts')).undo);

  const rollback = declare(
    program,
    {
      usage: 'rollback PREFIX --to WHEN',
      summary: 'set a prefix back to a revision or time',
      description:
        'It restores changed and deleted keys, and deletes newer ones. It shows the moment and the keys, and asks. Keys that a lease holds are listed and left alone; the exit status is then 4.',
      examples: [
        ['rollback config/ --to 10m', 'as ten minutes ago'],
        ['rollback config/ --from today.backup', ''],
        ['rollback config/ --from s3://backups/prod --to 2026-03-01T14:05Z', ''],
      ],
    },
    '[prefix]',
  )
    .option('--all', 'every key of the cluster, in place of PREFIX')
    .option('--from <source>', 'take the keys from a backup or an archive');
  runs(
    withUndoOptions(withKey64(withSourceOptions(rollback, 'the moment'))),
    async () => (await import('./keys/undo/rollback.ts')).rollback,
  );
}

function withUndoOptions(command: StrictCommand): StrictCommand {
  return withNote(command)
    .option('--overwrite-leased', 'also change keys under a live lease; can break locks')
    .option('--dry-run', 'list every change, and write nothing')
    .option('-y, --yes', 'skip the confirmation prompt');
}

function withFrom(command: StrictCommand): StrictCommand {
  return withSourceOptions(
    command.option('--from <source>', 'read a backup or an archive instead of the cluster'),
  );
}

function withKey64(command: StrictCommand): StrictCommand {
  return command.option('--key64', 'KEY is written in base64url, for keys that are not text');
}

function withEnds(command: StrictCommand, { mayBeEmpty = false } = {}): StrictCommand {
  const start = new StrictOption('--start <key>', 'start of the key range (inclusive)');
  const end = new StrictOption('--end <key>', 'end of the key range (exclusive)');
  for (const one of [start, end]) command.addOption(mayBeEmpty ? one.allowEmpty() : one);
  return command;
}

function withOrderAndFilter(command: StrictCommand): StrictCommand {
  const orders = ['key', 'version', 'createRevision', 'revision', 'value'];
  return command
    .addOption(new StrictOption('--order <by>', 'what to sort by').choices(orders))
    .option('--descending', 'sort in descending order')
    .option('--min-revision <N>', 'only keys last changed at N or later')
    .option('--max-revision <N>', 'only keys last changed at N or earlier')
    .option('--min-create-revision <N>', 'only keys created at N or later')
    .option('--max-create-revision <N>', 'only keys created at N or earlier');
}

function withConsistency(command: StrictCommand): StrictCommand {
  const levels = ['linearizable', 'lease', 'local'];
  const option = new StrictOption('--consistency <level>', 'how fresh the response must be');
  return command.addOption(option.choices(levels));
}

function withConditions(command: StrictCommand): StrictCommand {
  return withWriteOptions(command)
    .option('--if-revision <N>', 'only if the key is at this revision')
    .option('--if-absent', 'only if the key does not exist');
}

function withWriteOptions(command: StrictCommand): StrictCommand {
  return withNote(command)
    .option('--fence <name=N>', 'only while this is the current fence of the lock')
    .option('--idempotency-key <text>', 'retry the write that used this key');
}
