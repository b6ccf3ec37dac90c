/** Reads the files in and below a folder. */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { CommandError, EXIT } from '../../process/exit-status.ts';

export interface FolderFile {
  /** Its path in the folder, with `/`. */
  readonly name: string;
  readonly real: string;
  readonly bytes: number;
}

type Skip = (name: string, isFolder: boolean) => boolean;

/** Returns the contents of the files by their names. */
export function readFolder(folder: string, isSkipped: Skip): Map<string, Buffer> {
  const files = Array.from(walkFolder(folder, isSkipped));
  return new Map(files.map(({ name, real }) => [name, readFileSync(real)]));
}

/** Links must stay inside the folder. */
export function walkFolder(folder: string, isSkipped: Skip): Iterable<FolderFile> {
  const root = realpathSync(folder);
  function* walk(place: string, base: string, above: readonly string[]): Iterable<FolderFile> {
    for (const entry of readdirSync(place, { withFileTypes: true })) {
      const [name, file] = [base + entry.name, path.join(place, entry.name)];
      if (isSkipped(name, entry.isSymbolicLink() ? existsSync(`${file}/.`) : entry.isDirectory()))
        continue;
      const refuse = (problem: string) =>
        new CommandError(EXIT.failed, `${path.join(folder, name)} ${problem}`);
      const stat = statSync(file, { throwIfNoEntry: false });
      if (stat === undefined)
        throw refuse(
          entry.isSymbolicLink() ? 'is a link to nothing' : 'has a name that is not UTF-8',
        );
      const real = entry.isSymbolicLink() ? realpathSync(file) : file;
      // A file of a rendered folder is a link to the same path in a version of that folder.
      const isRendered =
        stat.isFile() && real.replace(/\/\.synod-[\da-f]{8}-([^/]+)\/[\da-f]{32}/, '/$1') === file;
      const parts = path.relative(root, isRendered ? file : real).split(path.sep);
      if (
        parts[0] === '..' ||
        path.isAbsolute(parts.join(path.sep)) ||
        (real !== file && parts.includes('.git'))
      )
        throw refuse('is a link that leads out of the folder, or into .git: replace it by a copy');
      if (above.includes(real)) throw refuse('is a link to a folder that contains it');
      if (stat.isDirectory()) yield* walk(real, `${name}/`, [...above, real]);
      else if (stat.isFile()) yield { name, real, bytes: stat.size };
      else throw refuse('is neither a file nor a folder');
    }
  }
  return walk(root, '', [root]);
}
