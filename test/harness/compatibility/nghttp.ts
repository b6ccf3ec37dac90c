/** nghttp2's own clients, which are strict about HTTP/2: without TLS, and with it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeCertificates } from '../../../src/certificates/certificate-issuing.ts';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { grpcPathOf } from '../../../src/etcd/protocol/methods.ts';
import { findProgram, outputOf } from './programs.ts';
import { addressesOf, type Part, type Sandbox } from './sandbox.ts';

const GRPC = ['-H', 'content-type: application/grpc', '-H', 'te: trailers'];
const KEY = Buffer.from('load');
const PUTS = 5000;

export const NGHTTP: Part = {
  missing: () => ['nghttp', 'h2load'].filter((name) => findProgram(name) === undefined),
  async run(sandbox) {
    const folder = join(sandbox.directory, 'certs');
    assert.equal((await makeCertificates(folder, { hosts: [] })).type, 'made');
    const [certFile, keyFile] = [join(folder, 'replica.crt'), join(folder, 'replica.key')];
    const tls = { client: { certFile, keyFile, allowPlainText: true } };
    const [address] = addressesOf(await sandbox.startSynod('synod', { tls }));
    for (const scheme of ['http', 'https']) {
      for (const [name, check] of Object.entries(checksOf(sandbox, `${scheme}://${address}`))) {
        await sandbox.checks.run(`${name} (${scheme})`, check);
      }
    }
  },
};

function checksOf({ directory }: Sandbox, url: string) {
  const bodyOf = (content: string | Uint8Array): readonly string[] => {
    writeFileSync(join(directory, 'body'), content);
    return ['-d', join(directory, 'body')];
  };
  const json = (path: string, request: object, ...flags: readonly string[]): Promise<string> =>
    outputOf('nghttp', [...flags, ...bodyOf(JSON.stringify(request)), `${url}/v3/kv/${path}`]);
  const put = binaryCodecOf('PutRequest').frame({ key: KEY, value: Buffer.alloc(256) });
  return {
    async 'nghttp: a call of gRPC with padding, long headers, trailers and no table'() {
      const flags = [
        '-nv',
        '-b',
        '200',
        '-c',
        '0',
        '--trailer',
        'a: b',
        '-H',
        `a: ${'~'.repeat(15_000)}`,
      ];
      const text = await outputOf('nghttp', [
        ...flags,
        ...GRPC,
        ...bodyOf(put),
        url + grpcPathOf('Put'),
      ]);
      assert.match(text, /recv .* grpc-status: 0\n/);
    },
    async 'nghttp: 1 MB in, and out through windows of 1 KiB'() {
      const value = Buffer.alloc(1e6, url).toString('base64');
      assert.match(await json('put', { key: 'YQ==', value }), /"revision"/);
      assert((await json('range', { key: 'YQ==' }, '-w', '10', '-W', '10')).includes(`"${value}"`));
    },
    async 'nghttp: refusals name their cause'() {
      assert.match(await json('put', { value: 'A'.repeat(8e6) }), /request is too large/);
      assert.match(
        await json('put', {}, '-v', '--continuation'),
        /:status: 431[^]*headers have more/,
      );
    },
    async [`h2load: ${PUTS} puts, 1000 at once`]() {
      const key = KEY.toString('base64');
      const version = async () =>
        Number(/"version":"(\d+)"/.exec(await json('range', { key }))?.[1]);
      const before = await version();
      const flags = ['-n', `${PUTS}`, '-c', '2', '-m', '500', ...GRPC, ...bodyOf(put)];
      const text = await outputOf('h2load', [...flags, url + grpcPathOf('Put')]);
      assert(text.includes(`${PUTS} succeeded, 0 failed`), text);
      assert.equal(await version(), before + PUTS);
    },
  };
}
