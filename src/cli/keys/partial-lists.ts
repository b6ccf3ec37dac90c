/** A list leaves out the keys that a token may not read, which would look as if they did not exist. */
import { ifPartial } from '../../client/readable-part.ts';
import type { BufferedCall } from '../../client/routes/call.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import type { Output } from '../output.ts';

export function partlyReadable(prefix: string): CommandError {
  const what = prefix === '' ? 'the keys' : `"${prefix}"`;
  return new CommandError(EXIT.notAllowed, `this token may read only a part of ${what}`, [
    'give it "read" on all of it, or name a narrower prefix:  synod access self',
  ]);
}

/** For a list that is used as a copy of the prefix. */
export function whole<Page>(list: BufferedCall<Page>, prefix: string): BufferedCall<Page> {
  return ifPartial(list, () => {
    throw partlyReadable(prefix);
  });
}

/** For a list that shows users which keys they have. Only its first page says that it is a part. */
export function visible<Page>(list: BufferedCall<Page>, out: Output): BufferedCall<Page> {
  if (list.query?.['cursor'] !== undefined) return list;
  return ifPartial(list, () => out.note('Keys that this token may not read are left out.'));
}
