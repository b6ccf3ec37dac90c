/** Python's `etcd3` on `grpcio`, whose HTTP/2 is that of gRPC's core in C++. */
import { spawnSync } from 'node:child_process';
import { outputOf } from './programs.ts';
import { addressesOf, type Part } from './sandbox.ts';

/** Debian's packages are only seen by its own Python. */
const PYTHONS = ['python3', '/usr/bin/python3'];

const START = `
import etcd3, grpc, sys
from concurrent.futures import ThreadPoolExecutor
host, port = sys.argv[1].split(':')
etcd = etcd3.client(host, port, timeout=30)
`;

const CHECKS = {
  'keys, a transaction and a lease': `
etcd.put('a', '1', lease=etcd.lease(60, lease_id=7))
assert etcd.replace('a', '1', '2') and not etcd.replace('a', '1', '3')
assert etcd.get('a')[0] == b'2'
assert [one.TTL for one in etcd.refresh_lease(7)] == [60]`,
  'a watch of large values': `
events, cancel = etcd.watch('w')
values = [bytes([n]) * 1000000 for n in range(5)]
for value in values: etcd.put('w', value)
assert [next(events).value for _ in values] == values
cancel()`,
  '2000 puts from 32 threads': `
list(ThreadPoolExecutor(32).map(lambda n: etcd.put('many/%d' % n, 'v'), range(2000)))
assert len(list(etcd.get_prefix('many/'))) == 2000`,
  '3000 cancelled streams beside one that lasts': `
health = etcd.channel.unary_stream('/grpc.health.v1.Health/Watch')
lasting = health(b'')
for _ in range(3000):
    call = health(b'')
    next(call)
    call.cancel()
assert lasting.is_active()`,
  'refusals name their cause': `
put = etcd.channel.unary_unary('/etcdserverpb.KV/Put')
for request, metadata, why in [(b'x' * 3000000, [], 'too large'), (b'', [('a', 'x' * 20000)], 'headers have more')]:
    error = put.future(request, metadata=metadata).exception()
    assert why in error.details(), error`,
} as const;

export function findPython(): string | undefined {
  return PYTHONS.find((python) => spawnSync(python, ['-c', 'import etcd3']).status === 0);
}

export const PYTHON: Part = {
  missing: () => (findPython() === undefined ? ["Python's etcd3"] : []),
  async run(sandbox) {
    const [address = ''] = addressesOf(await sandbox.startSynod());
    const python = findPython() ?? 'python3';
    for (const [name, script] of Object.entries(CHECKS)) {
      await sandbox.checks.run(`Python: ${name}`, async () => {
        await outputOf(python, ['-c', START + script, address]);
      });
    }
  },
};
