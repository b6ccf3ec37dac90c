/** Parses the key or lock name in a request's path. */
import type { Key } from '../../kv/key.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem, tooLarge } from '../problem.ts';
import { isUtf8Bytes } from '../request/key-encoding.ts';
import { bytesIn } from '../request/target.ts';
import type { PathParameter } from '../route-spec.ts';

export const KEY_IN_PATH: PathParameter = {
  name: 'key',
  description:
    'The key: UTF-8, 1 to `keyBytes` bytes, percent-encoded, slashes allowed. For a key ' +
    'that is not UTF-8, leave it out of the path and add `?key64=BASE64URL`.',
  schema: { type: 'string', minLength: 1 },
  hasKey64: true,
};

export function parseKey({ context, target }: HttpExchange): Key {
  const { keyBytes } = context.limits;
  const key = bytesIn(target);
  if (key === undefined) {
    throw invalidKey(
      target.isKey64
        ? '`key64` must be the bytes of a key in base64url, without padding'
        : 'the path has a percent sign without two hexadecimal digits: write a percent sign as %25',
    );
  }
  if (key === '')
    throw invalidKey('the path ends without a key or a name: it needs at least one byte');
  if (key.length > keyBytes) throw tooLarge('key_too_long', 'keyBytes', keyBytes, key.length);
  if (target.isKey64 || isUtf8Bytes(key)) return key;
  throw invalidKey('the key is not UTF-8: send its bytes in base64url, as ?key64=');
}

function invalidKey(detail: string): Problem {
  return new Problem('invalid_key', detail);
}
