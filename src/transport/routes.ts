/** The routes of the peer port, all with POST. */
export const STREAM_PATH = '/paxos/v1/stream';
export const HEARTBEATS_PATH = '/paxos/v1/heartbeats';
export const CHOSEN_STREAM_PATH = '/paxos/v1/chosen-stream';
export const SNAPSHOT_STREAM_PATH = '/paxos/v1/snapshot-stream';
export const PROBE_PATH = '/paxos/v1/probe';
export const MEMBERSHIP_PATH = '/paxos/v1/order';
export const ETCD_URL_PATH = '/paxos/v1/etcd-url';
export const REPORT_PATH = '/paxos/v1/report';

/** The header in which the response to a stream gives a challenge (replay-guard.ts). */
export const CHALLENGE_HEADER = 'synod-challenge';

/** Content type of peer traffic: one frame per line. */
export const STREAM_TYPE = 'application/x-ndjson';
/** Content type of a refusal's body (RFC 9457). */
export const PROBLEM_TYPE = 'application/problem+json';

/** The keep-alive line that tells a stream's sender that a frame is still being received. */
export const RECEIVING_LINE = '1\n';
