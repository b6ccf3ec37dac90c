/**
 * A badly behaved client that increments a counter of its own. It abandons requests, sends them to
 * several replicas at once, and repeats old ones. Each request has an idempotency key of its own.
 * So the numbers must be consecutive, whatever happened to the responses.
 */
import type { Random } from '../../simulator/random.ts';
import type { Outcome, ReplicaClient, Request } from '../client.ts';

export interface CountingOptions {
  readonly name: string;
  readonly random: Random;
  readonly clients: () => readonly ReplicaClient[];
  readonly isOver: () => boolean;
  readonly pause: (ms: number) => Promise<void>;
  readonly onWrong: (finding: string) => void;
}

const LEAVE_CHANCE = 0.5;
const MAX_LEFT_MS = 20;
const OLD_CHANCE = 0.3;
const OTHER_CHANCE = 0.2;
const ASK_LIMIT_MS = 3_000;
const RETRY_MS = 100;
const REPLAYED = 'idempotency-replayed';

export class CountingClient {
  readonly #options: CountingOptions;
  /** The counter has at least this value. */
  #count = 0;

  constructor(options: CountingOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#count;
  }

  async run(): Promise<void> {
    const { isOver, random } = this.#options;
    while (!isOver()) {
      if (!(await this.#add())) return;
      if (random.chance(OLD_CHANCE)) await this.#askOld();
      if (random.chance(OTHER_CHANCE)) await this.#misuse();
    }
  }

  /**
   * Returns false if the run ended before a response came. The value of the counter is unknown
   * then.
   */
  async #add(): Promise<boolean> {
    const { isOver, pause, random } = this.#options;
    const request = this.#requestOf(this.#count + 1);
    if (random.chance(LEAVE_CHANCE)) {
      await this.#ask(this.#any(), { ...request, limitMs: random.between(1, MAX_LEFT_MS) });
    }
    for (;;) {
      const asked = random.shuffle(this.#options.clients()).slice(0, random.between(1, 3));
      const outcomes = await Promise.all(asked.map((client) => this.#ask(client, request)));
      const bodies = outcomes.flatMap((outcome) => bodyOf(outcome));
      for (const body of bodies) this.#judge(this.#count + 1, body);
      if (bodies.length > 0) {
        this.#count += 1;
        return true;
      }
      if (isOver()) return false;
      await pause(RETRY_MS);
    }
  }

  /** A repeated request must get the same response, marked as a replay. */
  async #askOld(): Promise<void> {
    const old = this.#options.random.between(1, this.#count);
    const outcome = await this.#ask(this.#any(), this.#requestOf(old));
    for (const body of bodyOf(outcome)) this.#judge(old, body);
    if (outcome.type !== 'ok' || outcome.headers[REPLAYED] === 'true') return;
    this.#options.onWrong(
      `${this.#options.name}: the repeated response ${old} is not marked as a replay`,
    );
  }

  /** Uses an old key for another request. */
  async #misuse(): Promise<void> {
    const { name, onWrong, random } = this.#options;
    const old = random.between(1, this.#count);
    const { headers = {}, method } = this.#requestOf(old);
    const other = { method, headers, path: `/v1/kv/${name}?incr=2`, limitMs: ASK_LIMIT_MS };
    const outcome = await this.#ask(this.#any(), other);
    if (outcome.type === 'ok')
      onWrong(`${name}: the idempotency key of ${old} was accepted for another request`);
  }

  #requestOf(number: number): Request {
    const { name } = this.#options;
    const headers = { 'idempotency-key': `${name}-${number}` };
    return { method: 'POST', path: `/v1/kv/${name}?incr=1`, headers, limitMs: ASK_LIMIT_MS };
  }

  async #ask(client: ReplicaClient, request: Request): Promise<Outcome> {
    try {
      return await client.ask(request);
    } catch (error) {
      this.#options.onWrong(`${this.#options.name}: ${String(error)}`);
      return { type: 'unknown', why: String(error) };
    }
  }

  #judge(expected: number, body: string): void {
    if (body === String(expected)) return;
    this.#options.onWrong(`${this.#options.name}: got ${body} instead of ${expected}`);
  }

  #any(): ReplicaClient {
    return this.#options.random.pick(this.#options.clients());
  }
}

function bodyOf(outcome: Outcome): readonly string[] {
  return outcome.type === 'ok' ? [outcome.body] : [];
}
