/** The requests that ask a replica about itself. They change nothing. */
import { z } from 'zod';
import { MAX_MEMBERS } from '../../paxos/membership.ts';
import type { Probed } from '../membership-request.ts';
import { ETCD_URL_PATH, PROBE_PATH, REPORT_PATH } from '../routes.ts';
import { PROBE_TYPE } from './messages.ts';
import { REPORT, type Report } from './report-schema.ts';
import { type RequestKind, requestParser, responseParser } from './request-kind.ts';
import {
  CLIENT_URL,
  COUNT,
  CAPACITY_LEVEL,
  HEX_128,
  HEX_128_OR_EMPTY,
  listOf,
  REPLICA_ID,
  variant,
  VERSION,
} from './value-schemas.ts';

/** A member's etcd URL. It holds only while the member with this id has this `clientUrl`. */
export type MemberEtcdUrl = z.infer<typeof MEMBER_ETCD_URLS>[number];

export const MEMBER_ETCD_URLS = listOf(
  z.strictObject({ id: REPLICA_ID, clientUrl: CLIENT_URL, url: CLIENT_URL.nullable() }),
  MAX_MEMBERS,
);

export interface EtcdUrl {
  /** The member's etcd URL, or `null` if it has no etcd port. */
  readonly url: string | null;
  /** What the member knows of its peers. */
  readonly others?: readonly MemberEtcdUrl[] | undefined;
}

const NO_FIELDS = z.strictObject({}).transform(() => undefined);

/** Asks a prospective member for its identity. Allowed between replicas of any cluster or none. */
export const PROBE = question<Probed>(
  PROBE_PATH,
  PROBE_TYPE,
  variant(PROBE_TYPE, {
    incarnation: HEX_128,
    version: VERSION,
    clusterId: HEX_128_OR_EMPTY,
    disk: CAPACITY_LEVEL,
    wallMs: COUNT,
  }).transform(withoutType),
);

/** Asks a member for its etcd URL. */
export const ETCD_URL = question<EtcdUrl>(
  ETCD_URL_PATH,
  'etcdUrl',
  variant('etcdUrl', { url: CLIENT_URL.nullable(), others: MEMBER_ETCD_URLS.optional() }).transform(
    withoutType,
  ),
);

/** Asks a member for its statistics, traffic and events. */
export const OWN_REPORT = question<Report>(
  REPORT_PATH,
  'report',
  REPORT.extend({ type: z.literal('report') }).transform(withoutType),
);

function withoutType<Body extends { type: string }>(body: Body): Omit<Body, 'type'> {
  const { type: _, ...fields } = body;
  return fields;
}

function question<Response>(
  path: string,
  type: string,
  schema: z.ZodType<Response>,
): RequestKind<undefined, Response> {
  return {
    path,
    type,
    encodeRequest: (nonce) => JSON.stringify({ type, nonce }),
    parseRequest: requestParser(type, NO_FIELDS),
    encodeResponse: (nonce, response) => JSON.stringify({ type, nonce, ...response }),
    parseResponse: responseParser(schema),
  };
}
