/** Reads a backup with `fetch`, because a link cannot send a token. */
import { client } from '../cluster/connection.ts';

export interface BackupFile {
  readonly name: string;
  readonly content: Blob;
}

const SILENCE_MS = 30_000;

/** `undefined` if the stream broke off. The replica ends it normally only after a whole backup. */
export async function readBackup(
  signal: AbortSignal,
  onProgress: (bytes: number) => void,
): Promise<BackupFile | undefined> {
  const answer = await client.maintenance.snapshot({ signal });
  const [, name = 'synod.backup'] =
    /filename="(.+)"/.exec(answer.headers.get('content-disposition') ?? '') ?? [];
  // A browser can keep blobs on its disk, unlike arrays.
  const parts: Blob[] = [];
  let bytes = 0;
  try {
    for await (const piece of answer.pieces(SILENCE_MS)) {
      parts.push(new Blob([new Uint8Array(piece)]));
      bytes += piece.length;
      onProgress(bytes);
    }
  } catch {
    return undefined;
  }
  return { name, content: new Blob(parts) };
}
