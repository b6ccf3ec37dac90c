/** The mirrors of several prefixes give one revision, whichever of them lags. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { MirroredPrefixes } from '../../src/cli/config/mirrored-prefixes.ts';
import { type PrefixesRead, readPrefixes } from '../../src/cli/config/prefixes.ts';
import { Output } from '../../src/cli/output.ts';
import { Session } from '../../src/cli/session.ts';
import { sharedCluster } from '../support/cluster.ts';

const PREFIXES = ['a/', 'b/', 'quiet/'];
const cluster = sharedCluster({ replicas: 1 });
const ignore = (): void => undefined;
const shown = ({ prefixes }: PrefixesRead) =>
  prefixes.map(({ items }) => items.map(({ key, text }) => `${key}=${text}`));

test('under a stream of writes, each read is that of its revision, and lists no keys', async () => {
  const out = new Output(process.stdout, process.stderr, {});
  const session = new Session({ endpoints: cluster().replica(1).clientUrl }, out, {});
  onTestFinished(() => session.close());
  const { client } = session;
  await client.put('quiet/key', 'x');
  const mirrored = new MirroredPrefixes(session);
  // A read that starts with one mirror's change finds the next mirror behind.
  let onChange = ignore;
  for (const prefix of PREFIXES) await mirrored.add(prefix, () => onChange(), ignore);
  const sent = vi.spyOn(session, 'pages');
  const reads: PrefixesRead[] = [];
  for (let round = 0; round < 30; round += 1) {
    const read = new Promise<PrefixesRead>((resolve) => {
      onChange = () => {
        onChange = ignore;
        resolve(mirrored.read());
      };
    });
    const { revision } = await client.transaction({
      // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
      then: ['a/', 'b/'].flatMap((prefix) => [
        { op: 'put', key: `${prefix}${round % 7}`, value: `${round}` } as const,
        { op: 'delete', key: `${prefix}${(round + 3) % 7}` } as const,
      ]),
    });
    const next = await client.put(round % 2 === 0 ? 'a/next' : 'b/next', `${revision}`);
    reads.push(await read);
    await mirrored.mirrors[round % 2]?.waitFor(next.revision);
    await mirrored.mirrors[1 - (round % 2)]?.waitFor(revision);
  }
  // Each read asks for the history of the two mirrors that are behind, at most.
  expect(sent.mock.calls.length).toBeLessThanOrEqual(2 * reads.length);
  for (const read of reads)
    expect(shown(read)).toEqual(shown(await readPrefixes(session, PREFIXES, read.revision)));
});
