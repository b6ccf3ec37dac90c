/**
 * Fixed limits of an HTTP/2 connection. Frames have the protocol's default limit of 16 KiB. A client
 * that overruns a window gets `FLOW_CONTROL_ERROR`, and one that exceeds the limit of a frame, a
 * header block or a flood gets a `GOAWAY`. Too many resets or unsent bytes only pause reading.
 * docs/guide/etcd.md has the limits that an ordinary client can meet.
 */
export const HTTP2_LIMITS = {
  /** Maximum concurrent streams, not counting long-lived ones. */
  streams: 512,
  /** A connection with this many of them is busy, and is the first to wait under load. */
  busyStreams: 8,
  /** Receive windows for flow control: per stream, and per connection. */
  streamWindowBytes: 256 * 1024,
  connectionWindowBytes: 4 * 1024 * 1024,
  /** Size of the HPACK dynamic table. This is the protocol's default, so it is not announced. */
  tableBytes: 4096,
  /** Maximum encoded size of a header block, and the maximum number of frames it may span. */
  blockBytes: 64 * 1024,
  blockFrames: 128,
  settingsInFrame: 32,
  /** Flood limits per half second: maximum frames that carry no request, and stream resets. */
  idleFrames: 10_000,
  resets: 5000,
  /** Backpressure thresholds in unsent bytes: the first stops DATA, the second stops reading. */
  congestedBytes: 256 * 1024,
  unsentBytes: 384 * 1024,
} as const;
