/**
 * A durable record in a file. The new version is written to another file, synced, and renamed, and
 * then the directory is synced. So any crash leaves either the old record or the new one.
 */
import { existsSync, readFileSync } from 'node:fs';
import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';

export class RecordFile<Record> {
  readonly #path: string;
  readonly #onDurable: (write: number) => void;
  readonly #onFailed: (error: unknown) => void;
  /** Replaces earlier records that were not written yet. */
  #newest: { readonly write: number; readonly record: Record } | undefined;
  #isWriting = false;

  /** `onDurable` receives the number of a write when it and all earlier ones are durable. */
  constructor(
    path: string,
    onDurable: (write: number) => void,
    onFailed: (error: unknown) => void,
  ) {
    this.#path = path;
    this.#onDurable = onDurable;
    this.#onFailed = onFailed;
  }

  save(write: number, record: Record): void {
    this.#newest = { write, record };
    if (!this.#isWriting) this.#drain().catch(this.#onFailed);
  }

  async #drain(): Promise<void> {
    this.#isWriting = true;
    while (this.#newest !== undefined) {
      const { write, record } = this.#newest;
      this.#newest = undefined;
      await replaceFile(this.#path, JSON.stringify(record));
      this.#onDurable(write);
    }
    this.#isWriting = false;
  }
}

/** `undefined` if no record was ever written. */
export function readRecord(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}

async function replaceFile(path: string, text: string): Promise<void> {
  const draft = `${path}.new`;
  const file = await open(draft, 'w');
  try {
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(draft, path);
  const directory = await open(dirname(path), 'r');
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
