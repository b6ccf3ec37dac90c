/** Holds the currently open recording, which is kept when the user switches to another view. */
import { signal } from '@preact/signals';
import { Cursor } from './cursor.ts';
import { TraceError } from './fields.ts';
import { readTrace } from './trace-reader.ts';

type Attempt =
  | { readonly type: 'reading'; readonly name: string; readonly share: number }
  | { readonly type: 'failed'; readonly name: string; readonly error: TraceError };

export interface OpenRun {
  /** The trace's file name. Absent for the built-in sample. */
  readonly name?: string;
  readonly cursor: Cursor;
}

/** The simulator trace in `sample-run.jsonl`, injected by `scripts/bundle-ui.mjs`. */
declare const SAMPLE_RUN: string;

export const openRun = signal<OpenRun>();
/** The progress of the trace file being loaded, or the error if loading failed. */
export const attempt = signal<Attempt>();

let reading = new AbortController();

/** Opens `trace.jsonl` (a torture test's trace) if it was selected, or else the first file. */
export async function openFiles(files: readonly File[]): Promise<void> {
  const file = files.find(({ name }) => name === 'trace.jsonl') ?? files[0];
  if (file === undefined) return;
  reading.abort();
  reading = new AbortController();
  const { signal: replaced } = reading;
  const { name } = file;
  const onProgress = (share: number): void => {
    attempt.value = { type: 'reading', name, share };
  };
  try {
    const recording = await readTrace(file, { signal: replaced, onProgress });
    openRun.value = { name, cursor: new Cursor(recording) };
    attempt.value = undefined;
  } catch (error) {
    if (!replaced.aborted) attempt.value = { type: 'failed', name, error: explained(error) };
  }
}

/** Opens the sample run and autoplays it, unless the user prefers reduced motion. */
export async function openSample(): Promise<void> {
  reading.abort();
  const cursor = new Cursor(await readTrace(new Blob([SAMPLE_RUN])));
  const prefersReducedMotion = matchMedia('(prefers-reduced-motion: reduce)').matches;
  // Skip the cluster's bootstrap, and start when the first leader is elected.
  cursor.goTo(cursor.recording.elections[0], !prefersReducedMotion);
  openRun.value = { cursor };
  attempt.value = undefined;
}

function explained(error: unknown): TraceError {
  if (error instanceof TraceError) return error;
  return new TraceError(
    `The browser cannot read it. If it is a folder, open the trace inside. (${String(error)})`,
    `浏览器无法读取它。如果这是文件夹，请打开其中的记录文件。（${String(error)}）`,
  );
}
