/** What etcd's clients get if they give a boolean key another value. */
import { expect, test } from 'vitest';
import { BOOLEAN_TYPE } from '../../src/kv/literal-types.ts';
import { bytes, servePort } from './served-port.ts';

const REFUSAL = '9 etcdserver: "flag" is a typed key';

test('a put and a transaction fail with FailedPrecondition until the key is deleted', async () => {
  const { ask, write } = await servePort();
  const value = Buffer.from('true');
  await write({ type: 'put', key: 'flag', value, contentType: BOOLEAN_TYPE, prev: false });
  const put = { key: bytes('flag'), value: bytes('n/a') };
  await ask('Put', { ...put, value: bytes('False') });
  await expect(ask('Put', put)).rejects.toThrow(REFUSAL);
  await expect(ask('Txn', { success: [{ request_put: put }] })).rejects.toThrow(REFUSAL);
  await ask('DeleteRange', { key: put.key });
  await ask('Put', put);
});
