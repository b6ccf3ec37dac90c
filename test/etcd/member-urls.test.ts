import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MemberUrls } from '../../src/etcd/cluster/member-urls.ts';
import { UrlFile } from '../../src/etcd/cluster/url-file.ts';
import type { MemberEtcdUrl } from '../../src/transport/messages/probe-messages.ts';
import { CalmWorld } from '../replica/calm-world.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function urlsAtReplica1(file?: UrlFile) {
  const cluster = new CalmWorld().start();
  cluster.runMs(2000);
  const asked: number[] = [];
  const told = new Map<number, string | null>([
    [2, 'http://two'],
    [3, null],
  ]);
  const others: MemberEtcdUrl[] = [];
  const urls = new MemberUrls(
    {
      replica: cluster.host(1),
      ownUrl: () => 'http://one',
      askPeer(peer, done) {
        asked.push(peer);
        const url = told.get(peer);
        done(url === undefined ? undefined : { url, others });
      },
    },
    file,
  );
  const listed = () =>
    cluster
      .host(1)
      .status()
      .members.map((member) => urls.urlsOf(member));
  const kill = (id: number): void => {
    cluster.replica(id).crash();
    cluster.runMs(3000);
  };
  return { asked, kill, listed, others, told, urls };
}

test('a peer is asked once, and again after it has connected anew', async () => {
  const { asked, listed, told, urls } = urlsAtReplica1();
  await urls.refresh();
  await urls.refresh();
  expect(asked).toEqual([2, 3]);
  expect(listed()).toEqual([['http://one'], ['http://two'], []]);
  told.delete(2);
  urls.onLink(2);
  await urls.refresh();
  expect(listed()[1]).toEqual(['http://two']);
  told.set(2, 'http://moved');
  await urls.refresh();
  expect(listed()[1]).toEqual(['http://moved']);
});

test('a dead member keeps its URL across a restart of the replica that is asked', async () => {
  const path = join(temporaryFolder(), 'urls');
  const file = new UrlFile(path, expect.unreachable);
  const before = urlsAtReplica1(file);
  before.told.set(3, 'http://three');
  await before.urls.refresh();
  await file.settle();
  const { kill, listed, urls } = urlsAtReplica1(new UrlFile(path, expect.unreachable));
  kill(3);
  await urls.refresh();
  expect(listed()[2]).toEqual(['http://three']);
});

test('a member that was never seen is listed with its client URL, until a peer knows better', async () => {
  const { kill, listed, others, urls } = urlsAtReplica1();
  kill(2);
  others.push({ id: 2, clientUrl: 'http://former-address', url: 'http://former' });
  await urls.refresh();
  expect(listed()[1]).toEqual(['http://replica-2:7600']);
  others.push({ id: 2, clientUrl: 'http://replica-2:7600', url: 'http://two' });
  await urls.refresh();
  expect(listed()[1]).toEqual(['http://two']);
});

test('a member without an etcd port has a URL while it is down', async () => {
  const { kill, listed, urls } = urlsAtReplica1();
  await urls.refresh();
  kill(3);
  expect(listed()[2]).toEqual(['http://replica-3:7600']);
});

test('a failed write is reported and repeated, and a damaged file is reported and ignored', async () => {
  const folder = join(temporaryFolder(), 'missing');
  const said: string[] = [];
  const file = new UrlFile(join(folder, 'urls'), (text) => said.push(text));
  const urls = [{ id: 2, clientUrl: 'http://two', url: null }];
  file.update(urls);
  await file.settle();
  mkdirSync(folder);
  file.update(urls);
  await file.settle();
  expect(file.read()).toEqual(urls);
  writeFileSync(join(folder, 'urls'), '[{');
  expect(file.read()).toEqual([]);
  expect(said.join()).toMatch(/could not save.*is unreadable/);
});
