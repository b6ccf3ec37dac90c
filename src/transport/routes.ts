/** The routes of the peer port, all with POST. */
export const STREAM_PATH = '/paxos/v1/stream';
export const HEARTBEATS_PATH = '/paxos/v1/heartbeats';
export const CHOSEN_PATH = '/paxos/v1/chosen';
export const SNAPSHOT_PATH = '/paxos/v1/snapshot';
export const PROBE_PATH = '/paxos/v1/probe';
export const MEMBERSHIP_PATH = '/paxos/v1/order';
export const ETCD_URL_PATH = '/paxos/v1/etcd-url';
export const MOVE_ROOM_PATH = '/paxos/v1/move-room';
export const REPORT_PATH = '/paxos/v1/report';

/** One frame per line. */
export const STREAM_TYPE = 'application/x-ndjson';
/** Explains a refusal (RFC 9457). */
export const PROBLEM_TYPE = 'application/problem+json';
