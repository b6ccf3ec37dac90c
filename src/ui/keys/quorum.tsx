/**
 * Without a quorum, a read blocks until its deadline. The key views therefore poll the replica's
 * health, which needs no permission, and fall back to local reads while it cannot serve.
 */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { pause } from '../../client/cutoff.ts';
import type { ReadOptions } from '../../client/options.ts';
import { MAINTENANCE } from '../../client/routes/maintenance.ts';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { may } from '../kit/access.ts';
import { client } from '../kit/connection.ts';
import { isRemoved } from '../kit/live.ts';
import { OtherReplicas } from '../kit/lost-replica.tsx';
import { READ_CLUSTER } from '../kit/screen.tsx';
import { whileVisible } from '../kit/visibility.ts';

const TEXT = texts(
  {
    what: 'This replica has no quorum, or is not ready.',
    effect:
      'You see its own copy of the keys, which may be out of date. Expect changes to fail until it is back.',
  },
  {
    what: '当前副本联系不上多数派，或尚未就绪。',
    effect: '页面显示的是它的本地数据，可能不是最新的；恢复之前，写入很可能失败。',
  },
);

const EVERY_MS = 500;

let asking: AbortController | undefined;

/** True while the replica has no quorum or is not ready. Polled only while it has subscribers. */
export const isCutOff = signal(false, {
  watched: () => {
    asking = new AbortController();
    void whileVisible(asking.signal, keepAsking);
  },
  unwatched: () => asking?.abort(),
});

async function keepAsking(ending: AbortSignal): Promise<void> {
  // Omit the `verbose` parameter, which needs permission to read the cluster.
  const probe = { ...MAINTENANCE.health({ signal: ending }), query: {} };
  while (!ending.aborted) {
    // Ignore failed requests here, because `connection.ts` already detects an unreachable replica.
    const call = client.send({ ...probe, parse: ({ status }) => status !== 200 });
    isCutOff.value = await call.catch(() => isCutOff.peek());
    await pause(EVERY_MS, ending);
  }
}

/**
 * Returns the options for key reads, which use local consistency while the replica cannot serve
 * quorum reads (`isCutOff`). Views must refetch when `isCutOff` changes.
 */
export function readOptions(ending?: AbortSignal): ReadOptions {
  return { signal: ending, consistency: isCutOff.peek() ? 'local' : undefined };
}

export function NoQuorum(): JSX.Element | null {
  if (!isCutOff.value || (may(READ_CLUSTER) && isRemoved.value)) return null;
  return (
    <Notice tone="warn">
      <p class="keys-no-quorum">
        <strong>{TEXT.value.what}</strong> {TEXT.value.effect}
      </p>
      {may(READ_CLUSTER) && <OtherReplicas />}
    </Notice>
  );
}
