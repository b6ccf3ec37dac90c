/** Says what happens to the key of `synod elect`, which the client keeps. */
import type { Elected } from '../../client/client.ts';
import { ElectedKey, type KeyNews } from '../../client/elected-key.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Output } from '../output.ts';
import { causeOf } from './kept-key.ts';

/** Each trouble is told once, until the key is restored. */
export function reportElectionKey(out: Output, held: Elected): void {
  const name = `"${printable(held.fence.name)}"`;
  let said: string | undefined;
  ElectedKey.onNews(held, (news) => {
    const cause = news.type === 'failed' ? causeOf(news.error) : news.type;
    // An outage or a lost lock is reported when renewals fail.
    if (cause === 'outage' || (cause === said && news.type !== 'restored')) return;
    said = cause;
    out.note(`synod: ${textOf(name, news)}`);
  });
}

function textOf(name: string, news: KeyNews): string {
  if (news.type === 'taken')
    return `another key has taken the name ${name}; delete it to show who is elected`;
  if (news.type === 'failed')
    return `cannot keep the key ${name}: ${printable(news.error.message)}; trying again`;
  const what =
    news.over === undefined ? 'deleted' : `overwritten at revision ${news.over.revision}`;
  return `the key ${name} was ${what}; restored it`;
}
