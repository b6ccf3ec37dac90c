/** The payload of SETTINGS frames (RFC 9113, 6.5). */
import type { FrameReader } from './frame-reader.ts';
import { ConnectionError, FRAME_BYTES, MAX_WINDOW_BYTES, SETTING } from './frames.ts';
import { HTTP2_LIMITS } from './limits.ts';

/** The client settings that matter to a server that never pushes and sends only small frames. */
export interface ClientSettings {
  readonly windowBytes: number | undefined;
  readonly hasTableSize: boolean;
}

const ENTRY_BYTES = 6;
const MAX_FRAME_BYTES = 2 ** 24 - 1;

export function encodeSettings(entries: readonly (readonly [id: number, value: number])[]): Buffer {
  const payload = Buffer.alloc(ENTRY_BYTES * entries.length);
  for (const [at, [id, value]] of entries.entries()) {
    payload.writeUInt32BE(value, payload.writeUInt16BE(id, ENTRY_BYTES * at));
  }
  return payload;
}

export function readSettings({ bytes, end, length, start }: FrameReader): ClientSettings {
  const { settingsInFrame } = HTTP2_LIMITS;
  if (length % ENTRY_BYTES !== 0) {
    throw new ConnectionError('frameSize', 'SETTINGS length must be a multiple of 6');
  }
  if (length > ENTRY_BYTES * settingsInFrame) {
    throw new ConnectionError(
      'enhanceYourCalm',
      `SETTINGS has more than ${settingsInFrame} entries`,
    );
  }
  let windowBytes: number | undefined;
  let hasTableSize = false;
  for (let at = start; at < end; at += ENTRY_BYTES) {
    const [id, value] = [bytes.readUInt16BE(at), bytes.readUInt32BE(at + 2)];
    check(id, value);
    if (id === SETTING.initialWindowSize) windowBytes = value;
    hasTableSize ||= id === SETTING.headerTableSize;
  }
  return { windowBytes, hasTableSize };
}

function check(id: number, value: number): void {
  if (id === SETTING.enablePush && value > 1) {
    throw new ConnectionError('protocol', `ENABLE_PUSH cannot be ${value}`);
  }
  if (id === SETTING.initialWindowSize && value > MAX_WINDOW_BYTES) {
    throw new ConnectionError('flowControl', `INITIAL_WINDOW_SIZE cannot be ${value}`);
  }
  if (id === SETTING.maxFrameSize && (value < FRAME_BYTES || value > MAX_FRAME_BYTES)) {
    throw new ConnectionError('protocol', `MAX_FRAME_SIZE cannot be ${value}`);
  }
}
