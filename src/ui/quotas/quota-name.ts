/** Names a quota, and explains a write that it has refused. */
import { fromBase64 } from '../../client/bytes.ts';
import type { SynodError } from '../../client/errors.ts';
import type { Key } from '../../client/names.ts';
import type { Quota } from '../../client/routes/quotas.ts';
import { texts } from '../app/language.ts';
import { countText } from '../kit/figures.tsx';
import { byteString, keyText } from '../keys/key-name.ts';

const TEXT = texts(
  {
    all: 'the whole store',
    keys: (name: string, max: string, actual: string) =>
      `The quota on ${name} limits keys to ${max}, and this write would make ${actual}.`,
    bytes: (name: string, max: string, actual: string) =>
      `The quota on ${name} limits bytes to ${max}, and this write would make ${actual}.`,
  },
  {
    all: '整个存储',
    keys: (name, max, actual) =>
      `超出${name}的配额：上限为 ${max} 个键，写入后将达到 ${actual} 个。`,
    bytes: (name, max, actual) =>
      `超出${name}的配额：上限为 ${max} 字节，写入后将达到 ${actual} 字节。`,
  },
);

/** The prefix of a quota, or of the error that names one. */
export function prefixOf(json: { readonly prefix?: unknown; readonly prefix64?: unknown }): Key {
  return typeof json.prefix64 === 'string' ? fromBase64(json.prefix64) : String(json.prefix);
}

export function quotaOn(quotas: readonly Quota[], prefix: Key): Quota | undefined {
  return quotas.find((quota) => byteString(prefixOf(quota)) === byteString(prefix));
}

export function quotaName(prefix: Key): string {
  return prefix.length === 0 ? TEXT.value.all : `“${keyText(prefix)}”`;
}

export function refusalText({ problem }: SynodError): string {
  const { actual, limit, max } = problem;
  const text = TEXT.value[limit === 'maxKeys' ? 'keys' : 'bytes'];
  return text(quotaName(prefixOf(problem)), countText(Number(max)), countText(Number(actual)));
}
