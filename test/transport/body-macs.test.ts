/** A long body has one MAC for all peers. Its frame is as safe as any other. */
import { Buffer } from 'node:buffer';
import { createDecipheriv, createHmac, hkdfSync } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { senderOf } from '../../src/dev/links/frame-lines.ts';
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import { MAX_RUNS } from '../../src/storage/state/lineage.ts';
import { BodyMacs } from '../../src/transport/body-macs.ts';
import { DEFAULT_LIMITS, MAX_REPLICA_ID } from '../../src/transport/limits.ts';
import { MessageSigner } from '../../src/transport/message-signer.ts';
import { PeerDirectory } from '../../src/transport/peer-directory.ts';
import { keysFor, PeerKeys, type PeerSecrets } from '../../src/transport/peer-keys.ts';
import { macKey, MAX_FRAMING_BYTES, signLongFrame } from '../../src/transport/signed-frame.ts';
import { accept, CLUSTER, incarnationOf, membershipOf, SECRET } from './network-kit.ts';

const URLS = new Map([1, 2, 3].map((id) => [id, `http://127.0.0.1:${7600 + id}`] as const));
const MEMBERSHIP = membershipOf(URLS);
const NEW_SECRET = Buffer.from('the secret that comes after it');
const LONG = accept(5, Buffer.alloc(4_096, 'a long command'));

function replica(id: ReplicaId, secrets: PeerSecrets = { secret: SECRET }) {
  const directory = new PeerDirectory({ replicaId: id, incarnation: incarnationOf(id) });
  directory.setMembership(MEMBERSHIP);
  const keys = new PeerKeys(keysFor(secrets));
  const signer = new MessageSigner(keys, directory, DEFAULT_LIMITS.lineBytes);
  return {
    keys,
    signer,
    sign: (to: ReplicaId, message = LONG) => signer.sign(to, message).subarray(0, -1),
    verify: (line: Buffer) => signer.verify(line),
  };
}

function gmacOf(line: Buffer): string | undefined {
  return JSON.parse(line.toString()).gmac;
}

describe('a long body', () => {
  it('has one MAC for all peers, and each frame is good for its receiver only', () => {
    const sender = replica(1);
    const [second, third] = [sender.sign(2), sender.sign(3)];
    expect(gmacOf(second)).toMatch(/^[0-9a-f]{88}$/);
    expect(gmacOf(third)).toBe(gmacOf(second));
    expect(replica(2).verify(second)).toMatchObject({ frame: { from: 1, to: 2 }, body: LONG });
    expect(replica(3).verify(third)).toMatchObject({ body: LONG });
    expect(replica(3).verify(second)).toBe('wrongDestination');
    expect(sender.verify(second)).toBe('wrongDestination');
    expect(senderOf(second)).toBe(1);
  });

  it('is not copied for each peer', () => {
    const { signer } = replica(1);
    const [second, third] = [2, 3].map((to) => signer.signIfFits(to, LONG)?.[1]);
    expect(second?.length).toBeGreaterThan(4_096);
    expect(third).toBe(second);
  });

  it('is signed as docs/internals/wire-format.md says', () => {
    const line = replica(1).sign(2).toString();
    const { frame, gmac, mac } = JSON.parse(line);
    const signed = line.slice(82, line.indexOf('"body":') + '"body":'.length);
    expect(mac).toBe(createHmac('sha256', SECRET).update(signed).digest('hex'));
    const bytes = Buffer.from(gmac, 'hex');
    const key = Buffer.from(hkdfSync('sha256', SECRET, bytes.subarray(0, 16), 'synod body', 32));
    const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(16, 28));
    decipher.setAuthTag(bytes.subarray(28)).setAAD(Buffer.from(JSON.stringify(frame.body)));
    expect(() => decipher.final()).not.toThrow();
  });

  it('gets a new nonce each time, and a new key after each start', () => {
    const sender = replica(1);
    const lines = [sender.sign(2), sender.sign(2, { ...LONG }), replica(1).sign(2)];
    const [first = '', next = '', restarted = ''] = lines.map(gmacOf);
    expect(next.slice(0, 32)).toBe(first.slice(0, 32));
    expect(next.slice(32, 56)).not.toBe(first.slice(32, 56));
    expect(restarted.slice(0, 32)).not.toBe(first.slice(0, 32));
    const receiver = replica(2);
    for (const line of [...lines, ...lines]) {
      expect(receiver.verify(line)).toMatchObject({ body: LONG });
    }
  });

  it('is refused with any one byte of its line changed, missing or added', () => {
    const [line, receiver] = [replica(1).sign(2), replica(2)];
    const places = [...line.keys()].filter((at) => at < 600 || line.length - at < 50 || !(at % 97));
    const accepted = places.filter((at) => {
      const [before, after] = [line.subarray(0, at), line.subarray(at + 1)];
      const byte = line[at] ?? 0;
      const middles = [[byte ^ 0x01], [byte ^ 0x20], [], [0x30, byte]];
      const changed = middles.map((bytes) => Buffer.concat([before, Buffer.from(bytes), after]));
      return [before, ...changed].some((damaged) => typeof receiver.verify(damaged) !== 'string');
    });
    expect(accepted).toEqual([]);
  });

  it('cannot be put into another frame, with its MAC or without', () => {
    const sender = replica(1);
    const one = sender.sign(2).toString();
    const other = sender.sign(2, accept(6, Buffer.alloc(4_096))).toString();
    const mixed = one.slice(0, one.indexOf('"body":')) + other.slice(other.indexOf('"body":'));
    const gmac = /"gmac":"\w+",/;
    const withMac = mixed.replace(gmac, gmac.exec(other)?.[0] ?? '');
    for (const text of [mixed, withMac, one.replace(gmac, '')]) {
      expect(replica(2).verify(Buffer.from(text))).toBe('badMac');
    }
  });

  it('reaches peers with different secrets, and is refused once its secret is given up', () => {
    const both = { secret: NEW_SECRET, previousSecret: SECRET };
    const [sender, ahead] = [replica(1, both), replica(2, both)];
    sender.verify(ahead.signer.signNewestHello(1).subarray(0, -1));
    const [withNew, withOld] = [sender.sign(2), sender.sign(3)];
    expect(ahead.verify(withNew)).toMatchObject({ body: LONG });
    const third = replica(3);
    expect(third.verify(withOld)).toMatchObject({ body: LONG });
    third.keys.change(keysFor({ secret: NEW_SECRET }));
    expect(third.verify(withOld)).toBe('badMac');
    expect(replica(2).verify(withNew)).toBe('badMac');
  });

  it('fits into a line with the longest header', () => {
    const [key, most] = [macKey(SECRET), Number.MAX_SAFE_INTEGER];
    const end = { slot: most, hash: most };
    const lineage = { ...end, runs: Array.from({ length: MAX_RUNS }, () => end) };
    const header = {
      cluster: CLUSTER,
      from: MAX_REPLICA_ID,
      fromIncarnation: CLUSTER,
      to: MAX_REPLICA_ID,
      toIncarnation: CLUSTER,
      knownWrites: { sequence: most, witnessed: most, history: { lineage, hasMajority: true } },
    };
    const body = Buffer.alloc(0);
    const line = signLongFrame(key, header, { body, bodyMac: new BodyMacs().sign(key, body) });
    expect(Buffer.concat(line).length).toBeLessThanOrEqual(MAX_FRAMING_BYTES);
  });

  it('arrives with the lineage', () => {
    const runs = Array.from({ length: MAX_RUNS }, (_, at) => ({ slot: at + 1, hash: 2 ** 51 }));
    const history = { lineage: { slot: 99, hash: 7, runs }, hasMajority: false };
    const known = { sequence: 1, witnessed: 0, history };
    const directory = new PeerDirectory(
      { replicaId: 1, incarnation: incarnationOf(1) },
      () => known,
    );
    directory.setMembership(MEMBERSHIP);
    const signer = new MessageSigner(macKey(SECRET), directory, DEFAULT_LIMITS.lineBytes);
    const line = signer.sign(2, accept(5, Buffer.alloc(200_000))).subarray(0, -1);
    const knownWrites = { history };
    expect(replica(2).verify(line)).toMatchObject({ frame: { knownWrites } });
  });
});
