/** When a revision was written, and how far back the history goes. */
import type { JSX } from 'preact';
import type { ChangesPage } from '../../client/routes/kv.ts';
import { MAINTENANCE } from '../../client/routes/maintenance.ts';
import { language, texts } from '../app/language.ts';
import { durationText, momentText } from '../kit/clock.ts';
import { client } from '../kit/connection.ts';
import { useReading } from '../kit/reading.ts';
import { sizeText } from '../../runtime/size-text.ts';

const TEXT = texts(
  {
    whole: 'No change has been discarded yet. ',
    since: (time: string) => `The history goes back to ${time}. `,
    gone: (revision: number) => `Changes up to revision ${revision} are no longer kept. `,
    limits: (age: string, size: string) => `This replica keeps up to ${age} or ${size} of history.`,
  },
  {
    whole: '目前尚未清理任何变更。',
    since: (time: string) => `历史记录可追溯至 ${time}。`,
    gone: (revision: number) => `修订号 ${revision} 及之前的变更已被清理。`,
    limits: (age: string, size: string) => `当前副本的历史记录最多保留 ${age}，且不超过 ${size}。`,
  },
);

export function Time({ iso }: { readonly iso: string }): JSX.Element {
  const date = new Date(iso);
  const whole = date.toLocaleString(language.value, { timeZoneName: 'short', hourCycle: 'h23' });
  return (
    <time dateTime={iso} title={whole}>
      {momentText(date.getTime())}
    </time>
  );
}

/** What is really kept, and the replica's settings. */
export function Retention({ kept }: { readonly kept: ChangesPage | undefined }): JSX.Element {
  const text = TEXT.value;
  const limits = useReading('limits', (signal) => client.send(MAINTENANCE.limits({ signal })));
  const { historyBytes = 0, historyMs } = limits.value ?? {};
  return (
    <p class="fine dim keys-count">
      {kept !== undefined && keptText(kept)}
      {historyMs !== undefined && text.limits(durationText(historyMs), sizeText(historyBytes))}
    </p>
  );
}

function keptText({ oldestRevision, oldestTime }: ChangesPage): string {
  const text = TEXT.value;
  if (oldestRevision === 0) return text.whole;
  const since = oldestTime === undefined ? '' : text.since(momentText(Date.parse(oldestTime)));
  return since + text.gone(oldestRevision);
}
