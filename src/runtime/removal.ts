/** Removes what may be a link. Before Node 24.13.1, `rmSync` of Node 24 takes a link for its target. */
import fs from 'node:fs';

/** Removes a file, a link or a whole folder, if it is there. */
export function removeEntry(place: string): void {
  const stat = fs.lstatSync(place, { throwIfNoEntry: false });
  if (stat?.isDirectory() === true) fs.rmSync(place, { recursive: true, force: true });
  else if (stat !== undefined) fs.unlinkSync(place);
}
