/** `synod backup --follow`: runs an archive's writer until a signal arrives. */
import { keepWriting } from '../../backup/archive-loop.ts';
import { REPORT_MS, UNFINISHED } from '../../backup/archive-writer.ts';
import { ClusterFeed } from '../../backup/cluster-feed.ts';
import type { Encryption } from '../../backup/encryption.ts';
import { THIS_MACHINE } from '../../backup/machine.ts';
import { openStore } from '../../backup/stores/locations.ts';
import { EXIT } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { parseDuration } from '../durations.ts';
import { reporterOf } from '../progress.ts';
import type { Schedule } from './destinations.ts';

interface FollowOptions {
  readonly every?: string;
  readonly retain?: string;
}

/** How long to keep archiving the remaining writes after a termination signal. */
const STOP_MS = 5_000;

export function follow(call: Call<FollowOptions>, encryption: Encryption): Schedule {
  const { args, options, session } = call;
  const [place = ''] = args;
  const baseEveryMs = parseDuration('--every', options.every ?? '1d');
  const retainMs = parseDuration('--retain', options.retain ?? '7d');
  const feed = new ClusterFeed(session.endpoints, (endpoints) => session.connectTo(endpoints));
  const reporter = reporterOf(session.out);
  const stopping = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      stopping.abort();
      setTimeout(() => {
        reporter.note(`synod: ${UNFINISHED}`);
        process.exit(EXIT.notDone);
      }, STOP_MS).unref();
    });
  }
  const writer = { feed, encryption, baseEveryMs, retainMs, reporter, machine: THIS_MACHINE };
  const run = async (destination: string): Promise<void> =>
    keepWriting({ ...writer, destination, store: await openStore(place) }, stopping.signal);
  return { everyMs: REPORT_MS, run };
}
