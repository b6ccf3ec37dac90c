/**
 * Encodes and parses a probe, which asks a replica that is to become a member who it is. It is
 * allowed between replicas of any cluster or none, and changes nothing.
 */
import { MAX_VERSION_CHARS } from '../limits.ts';
import { PROBE_TYPE } from './messages.ts';
import type { Probed } from '../membership-request.ts';
import type { RequestKind } from '../request-kind.ts';
import { PROBE_PATH } from '../routes.ts';
import { parseDiskLevel } from './message-decoder.ts';
import {
  exactFields,
  hex128,
  hex128OrEmpty,
  integer,
  refuse,
  text,
  typeOf,
} from './json-checks.ts';

export const PROBE: RequestKind<undefined, Probed> = {
  path: PROBE_PATH,
  type: PROBE_TYPE,
  encodeRequest: (nonce) => JSON.stringify({ type: PROBE_TYPE, nonce }),
  parseRequest(value) {
    if (typeOf(value) !== PROBE_TYPE) refuse('not a probe');
    const { nonce } = exactFields(value, ['type', 'nonce']);
    return { nonce: hex128(nonce), request: undefined };
  },
  encodeAnswer: (nonce, answer) => JSON.stringify({ type: PROBE_TYPE, nonce, ...answer }),
  parseAnswer(value, nonce) {
    const names = ['type', 'nonce', 'incarnation', 'version', 'clusterId', 'disk', 'wallMs'];
    const fields = exactFields(value, names);
    if (fields.type !== PROBE_TYPE) refuse('not the answer to a probe');
    if (fields.nonce !== nonce) refuse('the answer to another request');
    return {
      incarnation: hex128(fields.incarnation),
      version: text(fields.version, MAX_VERSION_CHARS),
      clusterId: hex128OrEmpty(fields.clusterId),
      disk: parseDiskLevel(fields.disk),
      wallMs: integer(fields.wallMs, 0),
    };
  },
};
