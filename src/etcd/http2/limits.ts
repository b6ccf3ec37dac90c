/** The limits of a connection that no setting changes. docs/guide/etcd.md lists them. */
export const HTTP2_LIMITS = {
  /** Open streams, beside those that are long-lived. */
  streams: 512,
  /** What a client may send before it is told to continue: on a stream, and on the connection. */
  streamWindowBytes: 256 * 1024,
  connectionWindowBytes: 4 * 1024 * 1024,
  /** The dynamic table of HPACK. It is the protocol's default, so it is not announced. */
  tableBytes: 4096,
  /** One header block as it is sent, and the frames that it is divided into. */
  blockBytes: 64 * 1024,
  blockFrames: 128,
  settingsInFrame: 32,
  /** Between two sweeps: frames that carry no request, and streams that end in a reset. */
  idleFrames: 10_000,
  resets: 5000,
  /** Of bytes that the socket has not taken: from here on no DATA is added, and nothing is read. */
  congestedBytes: 256 * 1024,
  unsentBytes: 384 * 1024,
} as const;
