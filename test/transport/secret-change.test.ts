/** The secret of a cluster is changed on one replica after the other, and no message is lost. */
import { Buffer } from 'node:buffer';
import { afterEach, expect, it } from 'vitest';
import { textsOf } from '../../src/notices/notice.ts';
import { majorities } from '../../src/paxos/membership.ts';
import type { PeerSecrets } from '../../src/transport/peer-keys.ts';
import { type Cluster, heartbeat, openCluster } from './network-kit.ts';
import { until } from '../support/until.ts';

const OLD = Buffer.from('the secret before the change');
const NEW = Buffer.from('the secret after the change!');
const BOTH: PeerSecrets = { secret: NEW, previousSecret: OLD };
const MESSAGES = 50;

let cluster: Cluster | undefined;
afterEach(() => cluster?.close());

async function open(secret: Buffer): Promise<Cluster> {
  cluster = await openCluster(3, { secret });
  return cluster.linked();
}

/** Every replica sends messages to every other one, and each arrives. */
async function talk({ stations }: Cluster): Promise<void> {
  for (const station of stations) station.heard.length = 0;
  for (let beat = 1; beat <= MESSAGES; beat += 1) {
    const sent = stations.flatMap(({ id, network }) =>
      stations.filter((to) => to.id !== id).map((to) => network.send(to.id, heartbeat(beat))),
    );
    expect(sent).not.toContain(false);
    if (beat % 10 === 0) await new Promise(setImmediate);
  }
  for (const { heard } of stations) await until(() => heard.length === 2 * MESSAGES);
}

function troublesOf({ stations }: Cluster): readonly string[] {
  return stations.flatMap(({ troubles }) => troubles.map(({ text }) => text));
}

it('is changed without losing a message or a link', async () => {
  const running = await open(OLD);
  const changes = running.stations.map(({ changes: all }) => all.length);
  for (const { network } of running.stations) {
    network.setSecrets(BOTH);
    await talk(running);
  }
  // Two followers say nothing to each other, but learn that both know the new secret.
  for (const { network } of running.stations) await until(() => network.isSecretEverywhere);
  for (const { network } of running.stations) {
    expect(network.warnings()).toEqual([]);
    network.setSecrets({ secret: NEW });
    await talk(running);
  }
  expect(running.stations.map(({ changes: all }) => all.length)).toEqual(changes);
  expect(troublesOf(running)).toEqual([]);
});

it('is changed by restarts too', async () => {
  const running = await open(OLD);
  const ports = running.stations.map(({ network }) => network.port);
  const restart = async (secrets: PeerSecrets): Promise<void> => {
    for (const [index, station] of running.stations.entries()) {
      await station.network.close();
      for (const { id, network } of running.stations) {
        if (id !== station.id) await until(() => !network.isLinked(station.id));
      }
      await station.open({ ...secrets, port: ports[index] ?? 0 } as object);
      station.network.setMembership(running.membership);
      await running.linked();
      await talk(running);
    }
  };
  await restart(BOTH);
  for (const { network } of running.stations) await until(() => network.isSecretEverywhere);
  await restart({ secret: NEW });
  expect(troublesOf(running)).toEqual([]);
});

it('names the replicas that still use the previous one', async () => {
  const running = await open(OLD);
  const { network } = running.station(1);
  network.setSecrets(BOTH);
  await talk(running);
  expect(network.isSecretEverywhere).toBe(false);
  expect(textsOf(network.warnings())).toEqual([
    'replicas 2, 3 still use the previous secret of the cluster: set the new one there too',
  ]);
  running.station(2).network.setSecrets(BOTH);
  const expected = /^replica 3 still uses the previous secret/;
  await until(() => expected.test(network.warnings()[0]?.text ?? ''));
});

it('brings replicas together that only share the newest secret', async () => {
  const running = await open(OLD);
  const [one, two] = [running.station(1), running.station(2)];
  const { port } = one.network;
  await one.network.close();
  two.network.setSecrets(BOTH);
  const other = Buffer.from('a secret that replica 2 never had');
  await one.open({ secret: NEW, previousSecret: other, port });
  one.network.setMembership(running.membership);
  await until(() => one.network.isLinked(2) && two.network.isLinked(1));
  one.network.send(2, heartbeat(1));
  two.network.send(1, heartbeat(2));
  await until(() => one.heard.length === 1 && two.heard.length === 1);
  expect([one.messages, two.messages]).toEqual([[heartbeat(2)], [heartbeat(1)]]);
});

it('reaches a replica that has missed two changes', async () => {
  const running = await open(OLD);
  const newest = Buffer.from('the secret after two changes');
  for (const id of [1, 2]) {
    const secrets = { secret: newest, previousSecret: NEW, olderSecrets: [OLD] };
    running.station(id).network.setSecrets(secrets);
  }
  await talk(running);
  expect(running.station(1).network.warnings()[0]?.text).toMatch(/^replica 3 still uses/);
});

it('is changed without a replica that was removed', async () => {
  const running = await open(OLD);
  const { membership } = running;
  const members = membership.members.filter(({ id }) => id !== 3);
  const staying = [running.station(1).network, running.station(2).network];
  for (const network of staying) {
    network.setMembership({ ...membership, epoch: 2, members, quorums: majorities(2) });
    network.setSecrets(BOTH);
  }
  for (const network of staying) await until(() => network.isSecretEverywhere);
  expect(staying.flatMap((network) => network.warnings())).toEqual([]);
});
