/** Reads the files in and below a folder. */
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { CommandError, EXIT } from '../../process/exit-status.ts';

/** Returns the files by their paths in the folder, with `/`. Links must stay inside it. */
export function readFolder(
  folder: string,
  isSkipped: (name: string) => boolean,
): Map<string, Buffer> {
  const root = realpathSync(folder);
  const files = new Map<string, Buffer>();
  const read = (place: string, base: string, above: readonly string[]): void => {
    for (const entry of readdirSync(place, { withFileTypes: true })) {
      const [name, file] = [base + entry.name, path.join(place, entry.name)];
      if (isSkipped(name)) continue;
      const refuse = (problem: string) =>
        new CommandError(EXIT.failed, `${path.join(folder, name)} ${problem}`);
      const stat = statSync(file, { throwIfNoEntry: false });
      if (stat === undefined)
        throw refuse(
          entry.isSymbolicLink() ? 'is a link to nothing' : 'has a name that is not UTF-8',
        );
      const real = entry.isSymbolicLink() ? realpathSync(file) : file;
      // A file of a rendered folder is a link to the same path in a version of that folder.
      const isRendered = stat.isFile() && real.replace(/(?<=\/)\.synod-[\da-f]{8}-/, '') === file;
      const parts = path.relative(root, isRendered ? file : real).split(path.sep);
      if (
        parts[0] === '..' ||
        path.isAbsolute(parts.join(path.sep)) ||
        (real !== file && parts.includes('.git'))
      )
        throw refuse('is a link that leads out of the folder, or into .git: replace it by a copy');
      if (above.includes(real)) throw refuse('is a link to a folder that contains it');
      if (stat.isDirectory()) read(real, `${name}/`, [...above, real]);
      else if (stat.isFile()) files.set(name, readFileSync(real));
      else throw refuse('is neither a file nor a folder');
    }
  };
  read(root, '', [root]);
  return files;
}
