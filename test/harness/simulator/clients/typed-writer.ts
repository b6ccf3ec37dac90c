/**
 * Writes one key as `synod apply` does, with the content type of a literal or with an exact type,
 * and as `synod put` does, with a default type. The model says which type must result.
 */
import { BOOLEAN_TYPE, LITERAL_TYPE } from '../../../../src/kv/literal-types.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
import { Random } from '../random.ts';
import { markedRevision } from './content.ts';
import type { LeaseClientOptions } from './lease-client.ts';
import { WORLD } from './wallets.ts';
import { identifyingGuard } from './writes.ts';

type Options = Omit<LeaseClientOptions, 'holders' | 'number' | 'ttlsMs' | 'probes'>;

const TYPES = [BOOLEAN_TYPE, LITERAL_TYPE, 'text/plain', 'application/octet-stream', 'text/html'];
const TEXTS = [
  'false',
  'false\n',
  'Off',
  'n/a',
  '8080',
  '1.10',
  '',
  ' ["a"]',
  '[a]',
  '.inf',
  'maybe',
  'two words',
  '{}',
];

export class TypedWriter {
  readonly #options: Options;
  #isStopped = false;

  constructor(options: Options) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
  }

  think(): void {
    const { calls, choices, deadlineMs, replicas, thinkMs, time } = this.#options;
    const random = new Random(this.#options.random.integer(32));
    time.after(random.next() * thinkMs, () => {
      if (this.#isStopped) return;
      const up = replicas.filter(({ isUp }) => isUp);
      if (up.length === 0 || !choices.makes('operation')) return this.think();
      calls.write(
        { client: WORLD, at: random.pick(up), deadlineMs },
        (number) => this.#write(random, number),
        () => this.think(),
      );
    });
  }

  #write(random: Random, number: number): Operation {
    const put = {
      type: 'put',
      key: this.#options.keys.at(-1) ?? 'k1',
      value: new TextEncoder().encode(random.pick(TEXTS)),
      contentType: random.pick(TYPES),
    } as const;
    const exact = random.chance(0.2) && ({ exactType: true } as const);
    return random.chance(0.5)
      ? { ...put, prev: false, condition: { ifNoneMatch: [markedRevision(number)] }, ...exact }
      : { type: 'transaction', guards: [identifyingGuard(number)], whenMet: [put], ...exact };
  }
}
