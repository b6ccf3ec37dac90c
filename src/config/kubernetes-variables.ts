/**
 * Recognizes the environment variables that Kubernetes sets in every container for each Service of
 * its namespace. They start with the name of the Service: `synod` becomes SYNOD_SERVICE_HOST and
 * SYNOD_PORT, and `synod-client` becomes SYNOD_CLIENT_SERVICE_HOST. They look like settings, but
 * must be ignored.
 */
import { isIP } from 'node:net';

const PORT_URL = /^(?:tcp|udp|sctp):\/\/\S+:\d+$/i;
const NUMBER = /^\d+$/;
const PROTOCOL = /^(?:tcp|udp|sctp)$/i;

/**
 * Name and value patterns of the environment variables that Kubernetes sets. Both must match,
 * because a hand-written SYNOD_PORT=7600 must be rejected as an unknown setting.
 */
const FORMS: readonly (readonly [name: RegExp, isValue: (value: string) => boolean])[] = [
  [/_SERVICE_HOST$/, (value) => isIP(value) !== 0],
  [/_SERVICE_PORT(?:_[A-Z0-9_]+)?$/, (value) => NUMBER.test(value)],
  [/_PORT(?:_\d+_(?:TCP|UDP|SCTP))?$/, (value) => PORT_URL.test(value)],
  [/_PORT_\d+_(?:TCP|UDP|SCTP)_PROTO$/, (value) => PROTOCOL.test(value)],
  [/_PORT_\d+_(?:TCP|UDP|SCTP)_PORT$/, (value) => NUMBER.test(value)],
  [/_PORT_\d+_(?:TCP|UDP|SCTP)_ADDR$/, (value) => isIP(value) !== 0],
];

export function isServiceVariable(name: string, value: string): boolean {
  return FORMS.some(([form, isValue]) => form.test(name) && isValue(value));
}
