/** The run that is open. It stays open while the reader looks at another view. */
import { signal } from '@preact/signals';
import { Cursor } from './cursor.ts';
import { TraceError } from './fields.ts';
import { readTrace } from './trace-reader.ts';

type Attempt =
  | { readonly type: 'reading'; readonly name: string; readonly share: number }
  | { readonly type: 'failed'; readonly name: string; readonly error: TraceError };

export interface OpenRun {
  /** Of its file. The sample has none. */
  readonly name?: string;
  readonly cursor: Cursor;
}

/** A trace that the simulator records during the build (`test/harness/simulator/sample-trace.ts`). */
declare const SAMPLE_RUN: string;

export const openRun = signal<OpenRun>();
/** A file that is not open yet, or that could not be opened. */
export const attempt = signal<Attempt>();

let reading = new AbortController();

/** Of several files, such as all those of a torture run, it opens the trace. */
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

/** It plays at once, unless the reader prefers less motion. */
export async function openSample(): Promise<void> {
  reading.abort();
  const cursor = new Cursor(await readTrace(new Blob([SAMPLE_RUN])));
  const isCalm = matchMedia('(prefers-reduced-motion: reduce)').matches;
  // The founding of the cluster is not the story.
  cursor.goTo(
    cursor.recording.steps.findIndex(({ topic }) => topic === 'leader'),
    !isCalm,
  );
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
