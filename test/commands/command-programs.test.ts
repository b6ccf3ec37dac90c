/** The commands that are programs of their own, without a cluster. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { MAIN, SynodCommand } from '../processes/synod-command.ts';

const synod = new SynodCommand([]);

test.each(['serve', 'dev', 'restore', 'recover', 'fault', 'learn'])(
  'help %s shows all options',
  async (name) => {
    const help = await synod.output('help', name);
    expect(help).toBe(await synod.output(name, '--help'));
    expect(help).toContain('--');
  },
);

test.each(['restore', 'recover'])('%s continues when nobody reads what it prints', (name) => {
  // The reader has ended long before the program writes.
  const script = `{ "$0" ${MAIN} ${name} --help; echo "status $?" >&2; } | true`;
  const { stderr } = spawnSync('sh', ['-c', script, process.execPath], { encoding: 'utf8' });
  expect(stderr).toBe('status 0\n');
});
