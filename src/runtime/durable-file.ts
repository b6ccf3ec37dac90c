/**
 * Writes a file under another name, the draft, and then renames it. Even after a power failure, the
 * file is entirely old or entirely new. Only its owner can read it, unless `mode` says otherwise.
 */
import fs from 'node:fs';
import { dirname } from 'node:path';
import { syncDirectory } from './durable-directory.ts';

const OWNER_ONLY = 0o600;

interface SyncSteps {
  readonly draft?: string;
  readonly mode?: number | undefined;
  /** `false` syncs nothing, so a power failure may leave anything in the file. */
  readonly flush?: boolean;
  readonly move?: (draft: string, file: string) => void;
  readonly syncFolder?: (folder: string) => void;
}

interface Steps {
  readonly draft?: string;
  /** Runs once the draft is on disk. If it throws, the file stays as it was. */
  readonly beforeMove?: () => Promise<void> | void;
  readonly move?: (draft: string, file: string) => Promise<void>;
}

export function writeDurableFile(
  file: string,
  content: string | Uint8Array,
  steps: SyncSteps = {},
): void {
  const { draft = `${file}.tmp`, flush = true, mode = OWNER_ONLY } = steps;
  const { move = fs.renameSync, syncFolder = syncDirectory } = steps;
  const discard = (): void => {
    // `existsSync` would miss a link to nothing.
    if (fs.lstatSync(draft, { throwIfNoEntry: false }) !== undefined) fs.unlinkSync(draft);
  };
  discard();
  try {
    // Node 20 ignores `flush` for a string.
    fs.writeFileSync(draft, Buffer.from(content), { flag: 'wx', flush, mode });
    move(draft, file);
  } finally {
    discard();
  }
  if (flush) syncFolder(dirname(file));
}

/** For streams, and for callers that must not block on a disk that hangs. */
export async function streamDurableFile(
  file: string,
  content: string | Uint8Array | AsyncIterable<Uint8Array>,
  { beforeMove, draft = `${file}.tmp`, move = fs.promises.rename }: Steps = {},
): Promise<void> {
  // A draft that a crash has left may have the wrong permissions, or be a link.
  await fs.promises.rm(draft, { force: true });
  try {
    await fs.promises.writeFile(draft, content, { flag: 'wx', flush: true, mode: OWNER_ONLY });
    await beforeMove?.();
    await move(draft, file);
  } finally {
    await fs.promises.rm(draft, { force: true }).catch(() => undefined);
  }
  const folder = await fs.promises.open(dirname(file), 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
