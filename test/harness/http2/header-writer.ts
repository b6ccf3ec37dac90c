/** An encoder of HPACK that picks each representation at random, and random headers to give it. */
import { FLAG, FRAME, FRAME_BYTES } from '../../../src/etcd/http2/frames.ts';
import { BYTES_BY_BITS } from '../../../src/etcd/http2/huffman.ts';
import type { Random } from '../simulator/random.ts';
import { frame, integer, type Pair, plain, POST } from './client-frames.ts';

/** Some of the static table, by index. */
const STATIC: ReadonlyMap<number, Pair> = new Map([
  [1, [':authority', '']],
  [3, [':method', 'POST']],
  [4, [':path', '/']],
  [6, [':scheme', 'http']],
  [16, ['accept-encoding', 'gzip, deflate']],
  [60, ['via', '']],
]);
const FIRST_DYNAMIC = 62;
const CODES = huffmanCodes();

export class HeaderWriter {
  readonly #random: Random;
  readonly #table: Pair[] = [];
  #maxBytes = 4096;
  /** The last block and what it has added to the table, if it would mean the same again. */
  #last:
    | { readonly pairs: readonly Pair[]; readonly block: Buffer; readonly added: readonly Pair[] }
    | undefined;
  /** Of the block that is being written. */
  #added: Pair[] = [];
  #usesTable = false;

  constructor(random: Random) {
    this.#random = random;
  }

  /** HEADERS, perhaps with padding, a priority and CONTINUATION frames. */
  frames(id: number, endFlag: number, pairs: readonly Pair[]): Buffer[] {
    const random = this.#random;
    const block = this.#block(pairs);
    const cuts = Array.from({ length: random.pick([0, 0, 0, 1, 4]) }, () =>
      random.between(0, block.length),
    ).toSorted((a, b) => a - b);
    return [0, ...cuts].map((from, at) => {
      const part = block.subarray(from, cuts[at]);
      const whole = at === cuts.length ? FLAG.endHeaders : 0;
      if (at > 0) return frame(FRAME.continuation, whole, id, part);
      const priority = random.chance(0.1) ? FLAG.priority : 0;
      const body = priority === 0 ? part : Buffer.concat([Buffer.of(0, 0, 0, 0, 9), part]);
      const padding = random.chance(0.1) ? random.between(1, 256) : 0;
      return padded(FRAME.headers, whole | endFlag | priority, id, body, padding);
    });
  }

  #block(pairs: readonly Pair[]): Buffer {
    if (this.#last?.pairs === pairs && this.#random.chance(0.7)) {
      for (const pair of this.#last.added) this.#add(pair);
      return this.#last.block;
    }
    this.#added = [];
    this.#usesTable = false;
    const isResized = this.#random.chance(0.05);
    const resize = isResized ? this.#resize(this.#random.pick([0, 70, 300, 4096])) : [];
    const block = Buffer.from([...resize, ...pairs.flatMap((pair) => this.#field(pair))]);
    const isSame = !isResized && (this.#added.length === 0 || !this.#usesTable);
    this.#last = isSame ? { pairs, block, added: this.#added } : undefined;
    return block;
  }

  #field([name, value]: Pair): number[] {
    const random = this.#random;
    const dynamic = this.#table.map((pair, at) => [FIRST_DYNAMIC + at, pair] as const);
    const named = [...STATIC, ...dynamic].filter(([, pair]) => pair[0] === name);
    this.#usesTable ||= named.some(([index]) => index >= FIRST_DYNAMIC);
    const [same] = named.find(([, pair]) => pair[1] === value) ?? [];
    if (same !== undefined && random.chance(0.9)) return integer(0x80, 7, same);
    const [index] = named.length > 0 && random.chance(0.8) ? random.pick(named) : [0];
    const strings = [...(index === 0 ? this.#string(name) : []), ...this.#string(value)];
    if (random.chance(0.5)) return [...integer(random.pick([0, 0x10]), 4, index), ...strings];
    this.#added.push([name, value]);
    this.#add([name, value]);
    return [...integer(0x40, 6, index), ...strings];
  }

  #add(pair: Pair): void {
    this.#table.unshift(pair);
    this.#resize(this.#maxBytes);
  }

  #resize(maxBytes: number): number[] {
    this.#maxBytes = maxBytes;
    const bytes = (): number =>
      this.#table.reduce((sum, [a, b]) => sum + a.length + b.length + 32, 0);
    while (bytes() > maxBytes) this.#table.pop();
    return integer(0x20, 5, maxBytes);
  }

  #string(text: string): number[] {
    return text.length < 1000 && this.#random.chance(0.5) ? huffman(text) : plain(text);
  }
}

/** `paddingBytes` includes the byte that gives their number. */
export function padded(
  type: number,
  flags: number,
  id: number,
  body: Buffer,
  paddingBytes: number,
): Buffer {
  if (paddingBytes === 0 || body.length + paddingBytes > FRAME_BYTES)
    return frame(type, flags, id, body);
  const parts = [Buffer.of(paddingBytes - 1), body, Buffer.alloc(paddingBytes - 1)];
  return frame(type, flags | FLAG.padded, id, Buffer.concat(parts));
}

/** A valid request. Its values have every byte that HTTP allows. */
export function randomRequest(random: Random): readonly Pair[] {
  const names = ['a', 'via', 'accept-encoding', 'x-token', 'constructor', "x!#$%&'*+.^_`|~9"];
  const byte = (): number =>
    random.chance(0.8) ? random.between(32, 126) : random.between(128, 255);
  const value = (length: number): string =>
    `<${String.fromCodePoint(...Array.from({ length }, byte))}>`;
  const more = Array.from({ length: random.between(0, 3) }, (): Pair => {
    const length = random.chance(0.01) ? 4100 : random.pick([0, 0, 3, 30, 125, 200]);
    return [random.pick(names), value(length)];
  });
  return [...random.shuffle(POST), ...more];
}

export function huffman(text: string): number[] {
  const bits = Array.from(text, (char) => CODES.get(char)).join('');
  const bytes = (bits.match(/.{1,8}/g) ?? []).map((byte) =>
    Number.parseInt(byte.padEnd(8, '1'), 2),
  );
  return [...integer(0x80, 7, bytes.length), ...bytes];
}

/** From the server's table, which the comparison with Node's HTTP/2 checks. */
function huffmanCodes(): ReadonlyMap<string, string> {
  const codes = new Map<string, string>();
  for (let bits = 1, code = 0; bits <= 30; bits += 1, code *= 2) {
    for (const char of BYTES_BY_BITS[bits] ?? '')
      codes.set(char, (code++).toString(2).padStart(bits, '0'));
  }
  return codes;
}
