/** Reads a trace in chunks, so that the UI stays responsive and an invalid file fails early. */
import { type Fields, fieldsIn, isFields, numberIn, TraceError } from './fields.ts';
import type { Recording } from './recording.ts';
import { StepBuilder } from './step-builder.ts';

const VERSION = 1;
const PIECE_BYTES = 1 << 20;
const MAX_LINE_CHARS = 16 << 20;
/** Maximum events per trace. More would not fit in a browser tab's memory. */
const MAX_EVENTS = 8_000_000;

interface Header extends Pick<Recording, 'source' | 'seed'> {
  readonly events: number;
}

export interface ReadOptions {
  readonly signal?: AbortSignal;
  /** Called with the fraction of the file read so far, from 0 to 1. */
  readonly onProgress?: (share: number) => void;
}

/** Parses a trace file. Throws `TraceError` if its content is invalid. */
export async function readTrace(file: Blob, options: ReadOptions = {}): Promise<Recording> {
  const builder = new StepBuilder();
  let header: Header | undefined;
  let number = 0;
  let events = 0;
  for await (const lines of linesOf(file, options)) {
    for (const line of lines) {
      number += 1;
      if (line.trim() === '') continue;
      if (header === undefined) header = headerOf(line);
      else {
        takeLine(builder, line, number);
        events += 1;
      }
    }
  }
  if (header === undefined) throw new TraceError('The file is empty.', '文件是空的。');
  if (events !== header.events) {
    throw new TraceError(
      `The file has ${events} events, but its first line announces ${header.events}. It was cut short or edited.`,
      `文件里有 ${events} 个事件，首行却写着 ${header.events} 个。它被截断或改动过。`,
    );
  }
  if (events === 0) throw new TraceError('The run has no events.', '这次运行没有任何事件。');
  return { source: header.source, seed: header.seed, ...builder.finish() };
}

async function* linesOf(
  file: Blob,
  { onProgress, signal }: ReadOptions,
): AsyncGenerator<readonly string[]> {
  const decoder = new TextDecoder();
  let rest = '';
  for (let start = 0; start < file.size; start += PIECE_BYTES) {
    const bytes = await file.slice(start, start + PIECE_BYTES).arrayBuffer();
    signal?.throwIfAborted();
    onProgress?.(start / file.size);
    const lines = (rest + decoder.decode(bytes, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    yield lines;
    if (rest.length > MAX_LINE_CHARS) throw notATrace();
  }
  yield [rest];
}

function headerOf(line: string): Header {
  const fields = parsed(line) ?? {};
  const { format } = fields;
  if (format !== 'synod-trace' && format !== 'synod-torture') throw notATrace();
  const version = numberIn(fields, 'version');
  if (version !== VERSION) {
    throw new TraceError(
      `The trace has format version ${version}, and this web UI reads version ${VERSION}. Open it with the Synod that recorded it.`,
      `这份记录的格式版本是 ${version}，Web UI 只支持版本 ${VERSION}。请用生成它的那一版 Synod 打开。`,
    );
  }
  const events = numberIn(fields, 'events');
  if (events > MAX_EVENTS) {
    throw new TraceError(
      `The trace has ${events} events, and the web UI can hold ${MAX_EVENTS}. Record a shorter run.`,
      `这份记录有 ${events} 个事件，超过了 Web UI 的上限 ${MAX_EVENTS}。请记录一次较短的运行。`,
    );
  }
  if (format === 'synod-torture')
    return { source: 'torture', seed: numberIn(fields, 'seed'), events };
  return { source: 'simulator', seed: numberIn(fieldsIn(fields, 'case'), 'seed'), events };
}

function takeLine(builder: StepBuilder, line: string, number: number): void {
  try {
    const event = parsed(line);
    if (event === undefined)
      throw new TraceError('It is not a complete JSON object.', '它不是完整的 JSON 对象。');
    builder.take(event);
  } catch (error) {
    if (!(error instanceof TraceError)) throw error;
    throw new TraceError(
      `Line ${number} cannot be read. ${error.text.en}`,
      `无法读取第 ${number} 行：${error.text['zh-CN']}`,
    );
  }
}

function parsed(line: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return isFields(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function notATrace(): TraceError {
  return new TraceError(
    'This is not a trace. Open a file that the simulator saved, or trace.jsonl from the folder of a torture run.',
    '这不是运行记录。请打开模拟器保存的文件，或 torture 运行目录里的 trace.jsonl。',
  );
}
