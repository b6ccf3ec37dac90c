/** Declares `synod quota`, with its options and help. */
import type { StrictCommand } from '../process/command-line/strict-command.ts';
import { declare, runs, withMatch, withNote } from './command-tree.ts';

export function addQuotaCommands(program: StrictCommand): void {
  const quota = declare(program, {
    usage: 'quota [set|delete]',
    summary: 'show or limit the keys and bytes of prefixes',
    examples: [
      ['quota', ''],
      ['quota set shop/ --keys 10000 --bytes 100MiB', ''],
    ],
  }).alias('quotas');
  runs(quota, async () => (await import('./cluster/quota.ts')).listQuotas);
  const list = declare(quota, {
    usage: 'list',
    summary: 'show the quotas and their usage',
    examples: [['quota list', '']],
  }).alias('ls');
  runs(list, async () => (await import('./cluster/quota.ts')).listQuotas);
  const set = declare(
    quota,
    {
      usage: 'set PREFIX --keys N --bytes SIZE',
      summary: 'create or change a quota',
      description: 'A limit that you leave out stays as it is.',
      examples: [
        ['quota set shop/ --keys 10000 --bytes 100MiB', ''],
        ['quota set shop/ --keys none', 'keep only the limit on bytes'],
        ['quota set --all --bytes 2GB', 'for the whole store'],
      ],
    },
    '[prefix]',
  )
    .option('--keys <N>', 'limit on the number of keys, or none')
    .option('--bytes <size>', 'limit on the size of keys and values, or none')
    .option('--if-absent', 'only if there is no such quota yet');
  runs(
    withNote(withMatch(withPrefix(set))),
    async () => (await import('./cluster/quota.ts')).setQuota,
  );
  const remove = declare(
    quota,
    {
      usage: 'delete PREFIX',
      summary: 'delete a quota; its keys stay',
      examples: [['quota delete shop/', '']],
    },
    '[prefix]',
  ).aliases(['del', 'remove']);
  runs(
    withNote(withMatch(withPrefix(remove))),
    async () => (await import('./cluster/quota.ts')).deleteQuota,
  );
}

function withPrefix(command: StrictCommand): StrictCommand {
  return command
    .option('--all', 'the quota on the whole store, in place of PREFIX')
    .option('--key64', 'PREFIX is in base64url');
}
