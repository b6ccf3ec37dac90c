/** Scrubs an offline state at full speed, without throttling. */
import type { WriteDone } from '../database/database.ts';
import { caught } from '../database/storage-error.ts';
import type { State } from './state.ts';

const PIECE_BYTES = 1024 * 1024;

/** Scrubs the whole state. Fails with a `DamagedStateError` if data is damaged or missing. */
export function scrubWhole(state: Pick<State, 'openScrub'>, done: WriteDone): void {
  const pass = caught(() => state.openScrub());
  if (pass === undefined || pass instanceof Error) return done(pass);
  const read = (): void =>
    pass.read(PIECE_BYTES, (error, piece) => {
      if (error === undefined && !piece.isLast) return read();
      pass.close();
      done(error);
    });
  read();
}
