/**
 * Unusual keys and paths: percent signs, arbitrary bytes, dots, slashes, and names that mean
 * something to JavaScript.
 */
import {
  BAD,
  BAD_KEY,
  CREATED,
  MALFORMED,
  NO_METHOD,
  NO_ROUTE,
  get,
  put,
  request,
  type BadInputCase,
} from './bad-input-case.ts';

const KEY_LIMIT = 'k'.repeat(1536);
const NFC = '%C3%A9';
const NFD = 'e%CC%81';

export function keyCases(start: string): readonly BadInputCase[] {
  const odd = (name: string, rest: string): BadInputCase => ({
    name: `key ${name}`,
    bytes: put(`/v1/kv/${start}${rest}`),
    ...CREATED,
  });
  return [
    { name: 'empty key', bytes: put('/v1/kv/'), ...BAD_KEY },
    { name: 'get of the empty key', bytes: get('/v1/kv/'), ...BAD_KEY },
    { name: 'put without a key', bytes: put('/v1/kv'), ...NO_METHOD },
    {
      name: 'key over the limit',
      bytes: put(`/v1/kv/${KEY_LIMIT}k`),
      status: 400,
      code: 'key_too_long',
    },
    {
      name: 'key over the limit, percent-encoded',
      bytes: put(`/v1/kv/${'%61'.repeat(1537)}`),
      status: 400,
      code: 'key_too_long',
    },
    {
      name: 'key of 8 KiB',
      bytes: get(`/v1/kv/${'k'.repeat(8192)}`),
      status: 400,
      code: 'key_too_long',
    },
    { name: 'percent sign at the end', bytes: put('/v1/kv/a%'), ...BAD_KEY },
    { name: 'percent sign with one digit at the end', bytes: put('/v1/kv/a%4'), ...BAD_KEY },
    { name: 'percent without digits', bytes: put('/v1/kv/a%zz'), ...BAD_KEY },
    { name: 'percent with a sign', bytes: put('/v1/kv/a%+1'), ...BAD_KEY },
    { name: 'key that is not UTF-8', bytes: put('/v1/kv/%FF'), ...BAD_KEY },
    { name: 'key with truncated UTF-8', bytes: put('/v1/kv/a%C3'), ...BAD_KEY },
    { name: 'key of overlong UTF-8', bytes: put('/v1/kv/%C0%AF'), ...BAD_KEY },
    { name: 'key of a lone surrogate', bytes: put('/v1/kv/%ED%A0%80'), ...BAD_KEY },
    { name: 'key beyond Unicode', bytes: put('/v1/kv/%F5%80%80%80'), ...BAD_KEY },
    { name: 'raw bytes in the target', bytes: get('/v1/kv/\xc3\xbc'), ...MALFORMED },
    {
      name: 'fragment in the target',
      bytes: get('/v1/kv/a#b'),
      status: 400,
      code: 'invalid_target',
    },
    { name: 'tab in the target', bytes: get('/v1/kv/a\tb'), ...BAD },
    { name: 'space in the target', bytes: get('/v1/kv/a b'), ...BAD },
    { name: 'NUL in the target', bytes: get('/v1/kv/a\0b'), ...MALFORMED },
    { name: 'newline in the target', bytes: get('/v1/kv/a\nb'), ...BAD },
    { name: 'dot segments out of the API', bytes: get('/v1/../v1/kv/a'), ...NO_ROUTE },
    { name: 'encoded route', bytes: get('/v1%2Fkv/a'), ...NO_ROUTE },
    { name: 'double slash before the route', bytes: get('//v1/kv/a'), ...NO_ROUTE },
    { name: 'route in capitals', bytes: get('/V1/kv/a'), ...NO_ROUTE },
    { name: 'trailing slash of a route', bytes: get('/v1/cluster/'), ...NO_ROUTE },
    { name: 'the peers route', bytes: request('POST /paxos/v1/messages'), ...NO_ROUTE },
    { name: 'metrics, deeper', bytes: get('/metrics/all'), ...NO_ROUTE },
    { name: 'root', bytes: get('/'), ...NO_ROUTE },
    {
      name: 'dots in a key, which are not resolved',
      bytes: get(`/v1/kv/${start}-x/../${start}-dots`),
      status: 404,
      code: 'key_not_found',
    },
    odd('of a dot', '/.'),
    odd('of two dots', '/..'),
    odd('with dot segments', '/a/../b'),
    odd('with encoded dot segments', '/%2e%2e%2f'),
    odd('with NUL', '%00'),
    odd('with an encoded slash', '%2Fslash'),
    odd('encoded twice', '%2525'),
    odd('with a trailing slash', '/trailing/'),
    odd('with a doubled slash', '//double'),
    odd('with control characters', '%01%1b%7f'),
    odd('written right to left', '%E2%80%AE'),
    odd('in NFC', NFC),
    odd('in NFD', NFD),
    odd('of four bytes a character', '%F0%9F%98%80'),
    odd('with quote and backslash', '%22%5C'),
    odd('of markup', '%3Cimg%20onerror%3D1%3E'),
    odd('__proto__', '/__proto__'),
    odd('constructor', '/constructor'),
    odd('prototype', '/prototype'),
    odd('toString', '/toString'),
    odd('hasOwnProperty', '/hasOwnProperty'),
    odd('length', '/length'),
    odd('$ref', '/$ref'),
    odd('with a plus', '+plus'),
    odd('at the limit', `-${'k'.repeat(1535 - start.length)}`),
  ];
}
