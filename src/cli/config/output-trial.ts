/**
 * The copy of a new version that `--check` gets. Checkers go by a file's ending, and so do the
 * programs that watch the output, so the copy has the real name in a temporary folder. The folders
 * above it are rebuilt with links to all that they hold, so that relative includes work.
 */
import fs from 'node:fs';
import path from 'node:path';

/** Returns the copy's path, which is `output` below `trial`. A file has the name `''`. */
export function writeTrial(
  trial: string,
  output: string,
  files: ReadonlyMap<string, Buffer>,
  mode: number,
): string {
  const copy = path.join(trial, output);
  fs.mkdirSync(files.has('') ? path.dirname(copy) : copy, { recursive: true, mode: 0o700 });
  for (const [name, content] of files) {
    const file = path.join(copy, name);
    fs.mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 });
    fs.writeFileSync(file, content, { mode: mode & 0o700 });
  }
  for (let at = output; at !== path.dirname(at); at = path.dirname(at))
    for (const other of entriesOf(path.dirname(at)))
      if (other !== at && other !== trial) fs.symlinkSync(other, path.join(trial, other));
  return copy;
}

/** The paths in a folder: none if this user may not list it, and none that is not UTF-8. */
export function entriesOf(folder: string): string[] {
  try {
    return fs
      .readdirSync(folder)
      .filter((name) => !name.includes('\uFFFD'))
      .map((name) => path.join(folder, name));
  } catch {
    return [];
  }
}
