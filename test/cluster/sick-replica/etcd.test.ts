/** The failures that a round-robin client has on a real etcd too, as docs/guide/etcd.md claims. */
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { startChild } from '../../../src/dev/processes/child.ts';
import { freePorts } from '../../../src/dev/processes/ports.ts';
import { bareEnvironment, findProgram } from '../../harness/compatibility/programs.ts';
import { makeFolder } from '../../support/pipe.ts';
import { PATIENTLY } from './clients.ts';
import { RoundRobin } from './round-robin.ts';
import { NO_LEADER } from './states.ts';

const hasEtcd = findProgram('etcd') !== undefined;
if (!hasEtcd) console.error('SKIPPED: there is no etcd on the PATH to compare with');

const urlOf = (port = 0): string => `http://127.0.0.1:${port}`;

/** Three members, each behind a proxy for its peers. The faults hit the first member. */
async function startEtcd() {
  const [folder, ports] = [makeFolder(), await freePorts(9)];
  const [clients, peers, proxies] = [ports.slice(0, 3), ports.slice(3, 6), ports.slice(6)];
  const ofFirst = new Set<Socket>();
  let isCut = false;
  const members = proxies.map((port, at) => {
    const proxy = createServer((from) => {
      const to = connect(peers[at] ?? 0, '127.0.0.1');
      from.on('data', (bytes) => {
        // A member names its own URL in the headers of its requests.
        if (at === 0 || bytes.includes(`X-Peerurls: ${urlOf(proxies[0])}`)) ofFirst.add(from);
        if (isCut && ofFirst.has(from)) from.destroy();
        else to.write(bytes);
      });
      from.on('error', () => undefined).on('close', () => to.destroy());
      to.on('error', () => from.destroy()).pipe(from);
    }).listen(port, '127.0.0.1');
    const flags = [
      `--name=${at}`,
      `--data-dir=${join(folder, `${at}`)}`,
      `--listen-client-urls=${urlOf(clients[at])}`,
      `--advertise-client-urls=${urlOf(clients[at])}`,
      `--listen-peer-urls=${urlOf(peers[at])}`,
      `--initial-advertise-peer-urls=${urlOf(port)}`,
      `--initial-cluster=${proxies.map((one, name) => `${name}=${urlOf(one)}`).join()}`,
    ];
    const member = startChild('etcd', flags, {
      output: () => undefined,
      environment: bareEnvironment(),
    });
    onTestFinished(async () => {
      proxy.close();
      member.signal('SIGKILL');
      await member.ended;
    });
    return member;
  });
  const cut = (): void => {
    isCut = true;
    for (const socket of ofFirst) socket.destroy();
  };
  return {
    urls: clients.map((port) => urlOf(port)),
    cut,
    freeze: () => members[0]?.signal('SIGSTOP'),
  };
}

test.skipIf(!hasEtcd).each([
  ['cut off', 'cut', NO_LEADER],
  ['frozen, and the client sends no pings', 'freeze', 'Deadline exceeded'],
] as const)('on etcd, every third write fails while a member is %s', async (_, fault, message) => {
  const etcd = await startEtcd();
  const client = new RoundRobin(etcd.urls);
  await expect.poll(() => client.members(), PATIENTLY).toBe(3);
  etcd[fault]();
  await sleep(10_000);
  const writes = await Promise.allSettled(
    Array.from({ length: 9 }, () => client.ask('Put', { key: Buffer.from('k') })),
  );
  const errors = writes.flatMap((one) => (one.status === 'rejected' ? String(one.reason) : []));
  expect(errors).toEqual([1, 2, 3].map(() => expect.stringContaining(message)));
});
