/** HTTP/2 constants. Section numbers in this folder refer to RFC 9113 unless stated otherwise. */

export const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
export const NO_BYTES: Buffer = Buffer.alloc(0);

/** Size of a frame header: length, type, flags and stream id (RFC 9113, 4.1). */
export const FRAME_HEAD_BYTES = 9;
/**
 * Maximum frame payload that we send or accept. Every peer must support this size (RFC 9113, 4.2).
 */
export const FRAME_BYTES = 16_384;
/** The initial and the maximum size of a flow-control window (RFC 9113, 6.9). */
export const FIRST_WINDOW_BYTES = 65_535;
export const MAX_WINDOW_BYTES = 2 ** 31 - 1;

export const FRAME = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const FLAG = { endStream: 1, ack: 1, endHeaders: 4, padded: 8, priority: 32 } as const;

export const SETTING = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

export const ERROR = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
} as const;

export type ErrorName = keyof typeof ERROR;

/** A stream error, which ends one stream but not the connection (RFC 9113, 5.4.2). */
export interface Refusal {
  readonly error: ErrorName;
  readonly why: string;
}

/**
 * An HTTP/2 connection error, thrown while reading a frame. It closes the connection, and its
 * message is sent in the GOAWAY frame (RFC 9113, 5.4.1).
 */
export class ConnectionError extends Error {
  readonly error: ErrorName;

  constructor(error: ErrorName, why: string) {
    super(why);
    this.error = error;
  }
}
