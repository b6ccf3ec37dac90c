/**
 * Signed frames: damage is never accepted, however the bytes arrive. Also checks the example in
 * docs/internals/wire-format.md.
 */
import { Buffer } from 'node:buffer';
import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import { PeerDirectory } from '../../src/transport/peer-directory.ts';
import { MessageSigner } from '../../src/transport/message-signer.ts';
import { macKey, verifyFrame, signFrame } from '../../src/transport/signed-frame.ts';
import type { PeerMessage } from '../../src/transport/messages/messages.ts';
import { LineSplitter } from '../../src/transport/line-splitter.ts';
import { DEFAULT_LIMITS } from '../../src/transport/limits.ts';
import { accept, CLUSTER, heartbeat, incarnationOf, membershipOf, SECRET } from './network-kit.ts';

const URLS = new Map([1, 2, 3].map((id) => [id, `http://127.0.0.1:${7600 + id}`] as const));
const KEY = macKey(SECRET);

function signerOf(id: ReplicaId, secret: Buffer | undefined = SECRET): MessageSigner {
  const self = { replicaId: id, incarnation: incarnationOf(id) };
  const directory = new PeerDirectory(self, () => KNOWN_WRITES);
  directory.setMembership(membershipOf(URLS));
  return new MessageSigner(macKey(secret), directory, DEFAULT_LIMITS.lineBytes);
}

const HEADER = {
  cluster: CLUSTER,
  from: 1,
  fromIncarnation: incarnationOf(1),
  to: 2,
  toIncarnation: incarnationOf(2),
};
const KNOWN_WRITES = { sequence: 12, witnessed: 7 };
const withoutEnd = (line: Buffer): Buffer => line.subarray(0, line.length - 1);
const message = accept(5, Buffer.from('a command of a few bytes'));

/** A signed line around any frame text. */
function signed(text: string): Buffer {
  const mac = createHmac('sha256', SECRET).update(text).digest('hex');
  return Buffer.from(`{"mac":"${mac}","frame":${text}}`);
}

describe('a frame', () => {
  it('is accepted by its destination', () => {
    const line = withoutEnd(signerOf(1).sign(2, message));
    expect(signerOf(2).verify(line)).toMatchObject({
      frame: { ...HEADER, knownWrites: KNOWN_WRITES },
      body: message,
    });
    expect(signerOf(3).verify(line)).toBe('wrongDestination');
  });

  it('is refused if it is signed, but too deep to be parsed', () => {
    const head = JSON.stringify({ version: 5, ...HEADER, ...KNOWN_WRITES }).slice(0, -1);
    const deep = '['.repeat(50_000) + ']'.repeat(50_000);
    const body = `{"type":"chosenSlots","bytes":"${'A'.repeat(8192)}","slots":${deep}}`;
    expect(verifyFrame(KEY, signed(`${head},"body":${body}}`))).toBe('badFrame');
  });

  it('is JSON whose MAC anybody with the secret can compute', () => {
    const line = signerOf(1).sign(2, message).toString();
    const { mac, frame } = JSON.parse(line);
    expect(frame).toMatchObject({ version: 5, ...HEADER, ...KNOWN_WRITES });
    expect(mac).toBe(createHmac('sha256', SECRET).update(JSON.stringify(frame)).digest('hex'));
    expect(line).toBe(`${JSON.stringify({ mac, frame })}\n`);
  });

  it('is refused with any one byte changed, missing or added', () => {
    const signer = signerOf(2);
    const line = withoutEnd(signerOf(1).sign(2, message));
    for (let at = 0; at < line.length; at += 1) {
      for (const flip of [0x01, 0x20, 0x80, 0xff]) {
        const damaged = Buffer.from(line);
        damaged[at] = (damaged[at] ?? 0) ^ flip;
        expect(typeof signer.verify(damaged)).toBe('string');
      }
      const cut = Buffer.concat([line.subarray(0, at), line.subarray(at + 1)]);
      expect(typeof signer.verify(cut)).toBe('string');
      const grown = Buffer.concat([line.subarray(0, at), Buffer.from('0'), line.subarray(at)]);
      expect(typeof signer.verify(grown)).toBe('string');
      expect(typeof signer.verify(line.subarray(0, at))).toBe('string');
    }
    expect(signer.verify(line)).toMatchObject({ body: message });
  });

  it('is refused if it was signed with another secret, or with none', () => {
    const other = Buffer.from('another secret of enough bytes');
    expect(signerOf(2).verify(withoutEnd(signerOf(1, other).sign(2, message)))).toBe('badMac');
    const none = new MessageSigner(
      macKey(undefined),
      new PeerDirectory({ replicaId: 1, incarnation: 'a' }),
      1e6,
    );
    expect(signerOf(2).verify(withoutEnd(none.sign(2, { type: 'hello' })))).toBe('badMac');
  });

  it('needs a secret of sufficient length', () => {
    expect(() => macKey(Buffer.alloc(0))).toThrow('at least 16 bytes');
    expect(() => macKey(Buffer.alloc(15))).toThrow('at least 16 bytes');
  });

  it('with the same message for several peers is encoded once', () => {
    let reads = 0;
    const command = {
      type: 'batch' as const,
      timeMs: 1,
      get bytes() {
        reads += 1;
        return Buffer.from('bytes');
      },
    };
    const signer = signerOf(1);
    const counted: PeerMessage = Object.assign(accept(5, Buffer.alloc(0)), { command });
    signer.sign(2, counted);
    const once = reads;
    signer.sign(3, counted);
    expect(reads).toBe(once);
    signer.sign(2, message);
    signer.sign(2, counted);
    expect(reads).toBe(2 * once);
  });

  it('has room for the commands of a whole slot', () => {
    const largeBytes = Buffer.alloc(4 * 1024 * 1024 + 1024, 0x5a);
    const large = accept(5, largeBytes);
    const opened = signerOf(2).verify(withoutEnd(signerOf(1).sign(2, large)));
    const body = typeof opened === 'string' ? undefined : opened.body;
    if (body?.type !== 'accept' || body.command.type !== 'batch') throw new Error('not taken');
    expect(Buffer.from(largeBytes).equals(body.command.bytes)).toBe(true);
  });
});

const frameText = JSON.stringify({ version: 5, ...HEADER, ...KNOWN_WRITES, body: heartbeat(1) });

describe('a frame with a valid MAC', () => {
  it.each([
    ['another version', frameText.replace('"version":5', '"version":1'), 'badVersion'],
    ['version 0', frameText.replace('"version":5', '"version":0'), 'badVersion'],
    ['a version as a string', frameText.replace('"version":5', '"version":"1"'), 'badVersion'],
    ['no version', frameText.replace('"version":5,', ''), 'badFrame'],
    ['no valid JSON', '{', 'badFrame'],
    ['no object', '[1]', 'badFrame'],
    ['null', 'null', 'badFrame'],
    ['an additional field', frameText.replace('{', '{"x":1,'), 'badFrame'],
    ['__proto__', frameText.replace('{', '{"__proto__":{},'), 'badFrame'],
    ['sender 0', frameText.replace('"from":1', '"from":0'), 'badFrame'],
    ['a sender of 2^53', frameText.replace('"from":1', '"from":9007199254740993'), 'badFrame'],
    ['a sender as a string', frameText.replace('"from":1', '"from":"1"'), 'badFrame'],
    ['a cluster in capitals', frameText.replaceAll(CLUSTER, CLUSTER.toUpperCase()), 'badFrame'],
    ['no sequence', frameText.replace('"sequence":12,', ''), 'badFrame'],
    ['a sequence below 0', frameText.replace('"sequence":12', '"sequence":-1'), 'badFrame'],
    ['a sequence of -0', frameText.replace('"sequence":12', '"sequence":-0'), 'badFrame'],
    ['a sequence as a string', frameText.replace('"sequence":12', '"sequence":"12"'), 'badFrame'],
    ['no witnessed', frameText.replace('"witnessed":7,', ''), 'badFrame'],
    ['a witnessed of 2^53', frameText.replace('ed":7', 'ed":9007199254740992'), 'badFrame'],
    ['a witnessed of 1.5', frameText.replace('"witnessed":7', '"witnessed":1.5'), 'badFrame'],
    ['a witnessed of null', frameText.replace('"witnessed":7', '"witnessed":null'), 'badFrame'],
    ['no body', JSON.stringify({ version: 5, ...HEADER, ...KNOWN_WRITES }), 'badFrame'],
    [
      'a body that is a list',
      JSON.stringify({ version: 5, ...HEADER, ...KNOWN_WRITES, body: [] }),
      'badMessage',
    ],
    [
      'a body without a type',
      JSON.stringify({ version: 5, ...HEADER, ...KNOWN_WRITES, body: {} }),
      'badMessage',
    ],
    [
      'a very deep body',
      `${frameText.slice(0, -1)},"x":${'['.repeat(1e5)}${']'.repeat(1e5)}}`,
      'badFrame',
    ],
  ])('is refused if it has %s', (_name, text, reason) => {
    expect(signerOf(2).verify(signed(text))).toBe(reason);
  });

  it('(but the frame that they were made from is accepted)', () => {
    expect(signerOf(2).verify(signed(frameText))).toMatchObject({ body: heartbeat(1) });
  });
});

function split(chunks: readonly Buffer[], maxBytes = 10_000): { fits: boolean; got: unknown[] } {
  const splitter = new LineSplitter();
  const got: unknown[] = [];
  let fits = true;
  for (const chunk of chunks) {
    fits = splitter.push(
      chunk,
      () => maxBytes,
      (line) => {
        const frame = verifyFrame(KEY, line);
        got.push(typeof frame === 'string' ? frame : frame.body);
        return true;
      },
    );
    if (!fits) break;
  }
  return { fits, got };
}

describe('lines', () => {
  const lines = [1, 2, 3].map((slot) =>
    signFrame(KEY, { ...HEADER, knownWrites: KNOWN_WRITES }, Buffer.from(`{"n":${slot}}`)),
  );
  const bytes = Buffer.concat(lines);

  it('are found wherever the bytes are divided', () => {
    for (let at = 0; at <= bytes.length; at += 1) {
      const { got } = split([bytes.subarray(0, at), bytes.subarray(at)]);
      expect(got).toEqual([{ n: 1 }, { n: 2 }, { n: 3 }]);
    }
  });

  it('are found among much longer ones, however many', () => {
    const lengths = Array.from({ length: 350 }, (_, at) => (at % 120 === 0 ? 300_000 : at));
    const sent = lengths.map((length, at) => Buffer.alloc(length, 97 + (at % 26)));
    const whole = Buffer.concat(sent.flatMap((line) => [line, Buffer.from('\n')]));
    const splitter = new LineSplitter();
    let next = 0;
    for (let at = 0; at < whole.length; at += 777) {
      const chunk = whole.subarray(at, at + 777);
      const push = (line: Buffer): boolean => {
        expect(line.equals(sent[next] ?? Buffer.from('none'))).toBe(true);
        next += 1;
        return true;
      };
      expect(splitter.push(chunk, () => 1e6, push)).toBe(true);
    }
    expect(next).toBe(sent.length);
  });

  it('are found one byte at a time, and three at a time', () => {
    for (const size of [1, 3]) {
      const chunks: Buffer[] = [];
      for (let at = 0; at < bytes.length; at += size) chunks.push(bytes.subarray(at, at + size));
      expect(split(chunks).got).toEqual([{ n: 1 }, { n: 2 }, { n: 3 }]);
    }
  });

  it('that are too long are noticed before their end', () => {
    expect(split([Buffer.alloc(101, 'x')], 100)).toEqual({ fits: false, got: [] });
    expect(split([Buffer.alloc(60, 'x'), Buffer.alloc(41, 'x')], 100).fits).toBe(false);
    expect(split([Buffer.alloc(60, 'x'), Buffer.alloc(40, 'x')], 100).fits).toBe(true);
    expect(split([Buffer.from(`${'x'.repeat(100)}\n`)], 100)).toEqual({
      fits: true,
      got: ['badFrame'],
    });
    expect(split([Buffer.from(`${'x'.repeat(101)}\n`)], 100).fits).toBe(false);
  });

  it('are found again after a damaged one', () => {
    const damaged = Buffer.from(bytes);
    damaged[(lines[0]?.length ?? 0) + 100] = 0x7e;
    expect(split([damaged]).got).toEqual([{ n: 1 }, 'badMac', { n: 3 }]);
  });
});

describe('docs/internals/wire-format.md', () => {
  it('shows a frame that is correct to the byte', () => {
    const doc = readFileSync(
      new URL('../../docs/internals/wire-format.md', import.meta.url),
      'utf8',
    );
    const secret = /secret is `([^`]+)`/.exec(doc)?.[1] ?? '';
    const line = /^\{"mac":"[0-9a-f]{64}".*\}$/m.exec(doc)?.[0] ?? '';
    const opened = verifyFrame(macKey(Buffer.from(secret)), Buffer.from(line));
    expect(opened).toMatchObject({ from: 1, to: 2, body: { type: 'accept' } });
  });
});
