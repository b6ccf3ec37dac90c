/** Makes the key of `synod elect` name the winner again after somebody has deleted or overwritten it. */
import { ConditionFailed, type Elected, type Item } from '../../client/client.ts';
import { pause } from '../../client/cutoff.ts';
import { printable } from '../../process/terminal-text.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { Session } from '../session.ts';
import { causeOf } from './kept-key.ts';

const AGAIN_MS = 1_000;

/** Runs until `signal` aborts. A value that is put under the lock's lease is kept from then on. */
export async function keepElectionKey(
  { client, options: { note }, out }: Session,
  { fence, lease }: Elected,
  value: string,
  signal: AbortSignal,
): Promise<void> {
  const name = `"${printable(fence.name)}"`;
  let own: Item | undefined;
  let said: string | undefined;
  const say = (cause: string, text: string): void => {
    if (cause !== said && !signal.aborted) out.note(`synod: ${text}`);
    said = cause;
  };
  const restore = async (item: Item | undefined): Promise<void> => {
    const condition = item === undefined ? { ifAbsent: true } : { ifRevision: item.revision };
    const options = { fence, lease, contentType: own?.contentType, note, signal, ...condition };
    await client.put(fence.name, own?.bytes ?? value, options);
    const what = item === undefined ? 'deleted' : `overwritten at revision ${item.revision}`;
    out.note(`synod: the key ${name} was ${what}; restored it`);
  };
  // A key that somebody has created anew is theirs, as is one that exists before the election.
  const isOverwritten = ({ createRevision, version }: Item): boolean =>
    own === undefined ? version > 1 : createRevision === own.createRevision;
  while (!signal.aborted) {
    try {
      for await (const item of client.observe(fence.name, { signal })) {
        if (item?.lease === lease) [own, said] = [item, undefined];
        else if (item === undefined || isOverwritten(item)) await restore(item);
        else
          say('taken', `another key has taken the name ${name}; delete it to show who is elected`);
      }
    } catch (error) {
      // The key has changed again. An outage or a lost lock is reported when renewals fail.
      if (!(error instanceof ConditionFailed) && causeOf(error) !== 'outage')
        say(
          causeOf(error),
          `cannot keep the key ${name}: ${printable(messageOf(error))}; trying again`,
        );
    }
    await pause(AGAIN_MS, signal);
  }
}
