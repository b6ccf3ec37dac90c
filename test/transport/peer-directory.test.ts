/** Which messages are allowed between which replicas, before and after genesis. */
import { describe, expect, it } from 'vitest';
import { PeerDirectory } from '../../src/transport/peer-directory.ts';
import { NO_KNOWN_WRITES } from '../../src/transport/network.ts';
import { CLUSTER, incarnationOf, membershipOf } from './network-kit.ts';

const URLS = new Map([1, 2, 3].map((id) => [id, `http://127.0.0.1:${7600 + id}`] as const));
const PEERS = [...URLS].map(([id, peerUrl]) => ({ id, peerUrl }));
const OTHER = 'd'.repeat(32);

/** Replica 2, with or without a genesis. */
function directory(hasGenesis: boolean): PeerDirectory {
  const mine = new PeerDirectory({ replicaId: 2, incarnation: incarnationOf(2) });
  mine.setPeers(PEERS);
  if (hasGenesis) mine.setMembership(membershipOf(URLS));
  return mine;
}

const FRAME = {
  cluster: CLUSTER,
  from: 1,
  fromIncarnation: incarnationOf(1),
  to: 2,
  toIncarnation: incarnationOf(2),
  knownWrites: NO_KNOWN_WRITES,
  body: {},
};

const ordinary = ['accept', 'heartbeat', 'forward', 'fetchChosen', 'chosenSlots', '__proto__'];
const bootstrap = ['hello', 'introduce', 'genesis', 'genesisStored', 'genesisRefused'];

describe('with a genesis', () => {
  const mine = directory(true);

  it.each([
    ['nothing changed', {}, undefined, undefined],
    ['another destination', { to: 3 }, 'wrongDestination', 'wrongDestination'],
    ['our own id as the sender', { from: 2 }, 'unknownSender', 'unknownSender'],
    ['a sender that is not a member', { from: 4 }, 'unknownSender', 'unknownSender'],
    ['no cluster', { cluster: '' }, 'wrongCluster', undefined],
    ['another cluster', { cluster: OTHER }, 'wrongCluster', undefined],
    [
      'an earlier incarnation of this replica',
      { toIncarnation: incarnationOf(2, 0) },
      'wrongIncarnation',
      'wrongIncarnation',
    ],
    [
      'another incarnation of the sender',
      { fromIncarnation: incarnationOf(1, 2) },
      'wrongSenderIncarnation',
      undefined,
    ],
  ])('%s', (_name, change, forOrdinary, forBootstrap) => {
    for (const type of ordinary)
      expect(mine.judge({ ...FRAME, ...change }, type)).toBe(forOrdinary);
    for (const type of bootstrap)
      expect(mine.judge({ ...FRAME, ...change }, type)).toBe(forBootstrap);
  });

  it('accepts a later membership from a stranger only while no member answers', () => {
    const lost = new PeerDirectory(
      { replicaId: 2, incarnation: incarnationOf(2) },
      undefined,
      () => true,
    );
    lost.setMembership(membershipOf(URLS));
    const stranger = { ...FRAME, from: 4 };
    const passing = [...ordinary, ...bootstrap].filter(
      (type) => lost.judge(stranger, type) === undefined,
    );
    expect(passing).toEqual(['hello', 'genesis']);
    expect(lost.judge({ ...stranger, cluster: OTHER }, 'genesis')).toBe('wrongCluster');
    expect(lost.judge({ ...FRAME, from: 2 }, 'hello')).toBe('unknownSender');
  });

  it('accepts only a hello and an introduce that do not name our incarnation', () => {
    const frame = { ...FRAME, toIncarnation: '' };
    const passing = [...ordinary, ...bootstrap].filter(
      (type) => mine.judge(frame, type) === undefined,
    );
    expect(passing).toEqual(['hello', 'introduce']);
  });

  it('accepts an order from a suspect that knows only an earlier incarnation of this replica', () => {
    const suspect = new PeerDirectory({ replicaId: 1, incarnation: incarnationOf(1) });
    const membership = membershipOf(URLS);
    const earlier = { incarnation: incarnationOf(2, 0) };
    const members = membership.members.map((one) => (one.id === 2 ? { ...one, ...earlier } : one));
    suspect.setMembership({ ...membership, members });
    const judge = (type: string) => mine.judge({ ...FRAME, ...suspect.headerTo(2, type) }, type);
    expect([judge('order'), judge('heartbeat')]).toEqual([undefined, 'wrongIncarnation']);
  });

  it('accepts messages of a removed member until the next change, and refuses them afterwards', () => {
    const changed = directory(true);
    const without = membershipOf(new Map([...URLS].filter(([id]) => id !== 1)));
    changed.setMembership(without);
    expect(changed.judge(FRAME, 'heartbeat')).toBeUndefined();
    expect(changed.headerTo(1, 'epochEnded').toIncarnation).toBe(incarnationOf(1));
    changed.setMembership({ ...without, epoch: 2 });
    expect(changed.judge(FRAME, 'heartbeat')).toBe('unknownSender');
    expect(changed.judge(FRAME, 'introduce')).toBe('unknownSender');
  });

  it('answers a founder that lost its data under its new incarnation', () => {
    const empty = incarnationOf(1, 9);
    mine.noteHeard({ ...FRAME, cluster: '', fromIncarnation: empty });
    expect(mine.headerTo(1, 'genesisRefused')).toMatchObject({
      toIncarnation: empty,
      cluster: CLUSTER,
    });
    expect(mine.headerTo(1, 'heartbeat').toIncarnation).toBe(incarnationOf(1));
    expect(mine.headerTo(1, 'introduce').toIncarnation).toBe('');
  });
});

describe('without a genesis', () => {
  const mine = directory(false);

  it('allows only bootstrap messages, whatever their cluster', () => {
    for (const cluster of ['', CLUSTER, OTHER]) {
      for (const type of ordinary)
        expect(mine.judge({ ...FRAME, cluster }, type)).toBe('wrongCluster');
      for (const type of bootstrap) expect(mine.judge({ ...FRAME, cluster }, type)).toBe(undefined);
    }
  });

  it('accepts a membership from a stranger, because the known members may all have left', () => {
    const stranger = { ...FRAME, from: 4 };
    const passing = [...ordinary, ...bootstrap].filter(
      (type) => mine.judge(stranger, type) === undefined,
    );
    expect(passing).toEqual(['hello', 'genesis']);
    expect(mine.judge({ ...stranger, cluster: '' }, 'genesis')).toBe('unknownSender');
  });

  it('refuses all messages to an earlier incarnation, except a genesis', () => {
    const earlier = { ...FRAME, toIncarnation: incarnationOf(2, 0) };
    const passing = [...ordinary, ...bootstrap].filter(
      (type) => mine.judge(earlier, type) === undefined,
    );
    expect(passing).toEqual(['genesis']);
  });

  it('sends nothing else either', () => {
    expect(mine.headerTo(1, 'introduce')).toMatchObject({ cluster: '', toIncarnation: '' });
    expect(() => mine.headerTo(1, 'heartbeat')).toThrow('must not be sent before genesis');
  });
});
