/**
 * Counters. Each addition has an `Idempotency-Key`, and is repeated at other replicas until its
 * outcome is known. It must take effect exactly once. Now and then an addition that was already
 * answered is repeated, and must get the same response. Through the etcd port, an addition is a
 * compare-and-swap with a receipt.
 */
import { checkCounter } from '../../checkers/counter.ts';
import { WrongResponse, type HttpResponse, type Outcome, type Respondent } from '../client.ts';
import { PortClient } from '../etcd/port-client.ts';
import type { Workload, WorkloadContext } from '../workload.ts';
import { endingOfWrite, jsonOf, kvPath } from './responses.ts';
import { checkEnough, checkPromise } from './history-check.ts';
import { drawPlace, USUAL_PACE, type Pace } from './pace.ts';
import { readEveryKey, readKey } from './reads.ts';
import { runWorkers, type Worker } from './worker.ts';
import { getOp, isChangedAt, isCreatedAt, putOp } from '../etcd/requests.ts';

const COUNTERS = 4;
const READS = 0.25;
/** The share of answered additions that are repeated. */
const REPEATS = 0.1;
const MAX_ADDED = 3;
/** Well within the ten minutes for which a replica remembers a key. */
const RETRY_LIMIT_MS = 300_000;
const AGAIN_MS = 50;
const LEAST = { add: 50, read: 20 };

export function counterWorkload(pace: Pace = USUAL_PACE): Workload {
  const name = `${pace.prefix}counter`;
  return {
    name,
    id: 'W4',
    title: 'Each addition takes effect once',
    run: (context) => new Counters(context, name, pace).run(),
    finish: readEveryKey,
    check: (events, isLenient) => [
      checkPromise(`${name}: each addition takes effect once`, checkCounter(events)),
      checkEnough(events, { name, least: LEAST, pace, isLenient }),
    ],
  };
}

type Ask = (respondent: Respondent) => Promise<Outcome>;

class Counters {
  readonly #context: WorkloadContext;
  readonly #name: string;
  readonly #pace: Pace;
  readonly #hasKeys: boolean;
  #added = 0;

  constructor(context: WorkloadContext, name: string, pace: Pace) {
    this.#context = context;
    this.#name = name;
    this.#pace = pace;
    this.#hasKeys = !context.sabotage.has('noIdempotency');
  }

  run(): Promise<void> {
    return runWorkers(this.#context, { pace: this.#pace }, async (worker) => {
      const { random } = this.#context;
      const key = `${this.#name}/${drawPlace(random, COUNTERS, this.#pace)}`;
      if (random.chance(READS)) await readKey(worker, key);
      else await this.#add(worker, key);
    });
  }

  async #add(worker: Worker, key: string): Promise<void> {
    const { random } = this.#context;
    const by = random.between(1, MAX_ADDED);
    const once = `${this.#name}-${this.#added++}`;
    const headers = this.#hasKeys ? { 'idempotency-key': once } : {};
    const request = { method: 'POST', path: kvPath(key, `incr=${by}`), headers } as const;
    const receipt = this.#hasKeys ? once : undefined;
    const ask: Ask = (one) =>
      one instanceof PortClient ? addBySwap(one, { key, by, receipt }) : one.ask(request);
    const first = worker.respondent();
    const end = worker.begin({ f: 'add', key, value: by }, first);
    const outcome = await this.#untilDefinite(worker, ask, first);
    end(outcome.type === 'ok' ? { type: 'ok', value: afterOf(outcome) } : endingOfWrite(outcome));
    const isRepeated = outcome.type === 'ok' && this.#hasKeys && random.chance(REPEATS);
    if (!isRepeated || worker.isOver) return;
    const again = await ask(worker.respondent());
    if (again.type === 'ok') mustReplay(outcome, again, worker.via === undefined);
  }

  /** An attempt that had no effect says nothing about the attempts before it. */
  async #untilDefinite(worker: Worker, ask: Ask, first: Respondent): Promise<Outcome> {
    const untilMs = performance.now() + RETRY_LIMIT_MS;
    let unknown: Outcome | undefined;
    for (let replica = first; ; replica = worker.respondent()) {
      const outcome = await ask(replica);
      if (outcome.type === 'ok' || outcome.type === 'refused') return outcome;
      if (outcome.type === 'unknown') unknown = outcome;
      if (performance.now() < untilMs) await this.#context.pause(AGAIN_MS);
      if (worker.isOver || performance.now() >= untilMs) return unknown ?? outcome;
    }
  }
}

/** Throws unless the first response came again. `/v1` also marks it as a replay. */
function mustReplay(first: HttpResponse, again: HttpResponse, isMarked: boolean): void {
  const isSame = again.body === first.body && again.headers['etag'] === first.headers['etag'];
  if (isSame && (!isMarked || again.headers['idempotency-replayed'] === 'true')) return;
  throw new WrongResponse(`first ${textOf(first)}, and when it was repeated ${textOf(again)}`);
}

function textOf({ body, headers }: HttpResponse): string {
  return `${body} with ${JSON.stringify(headers)}`;
}

function afterOf({ body }: HttpResponse): { readonly after: number } {
  const after = jsonOf(body);
  if (typeof after !== 'number') throw new WrongResponse(`an addition was answered with ${body}`);
  return { after };
}

interface Addition {
  readonly key: string;
  readonly by: number;
  /** The key of the receipt; `undefined` for a negative control. */
  readonly receipt: string | undefined;
}

/** How often to try again at one replica if other clients were faster. */
const MAX_SWAPS = 8;

/** The body of a successful outcome is the sum, as that of `incr` is. */
async function addBySwap(port: PortClient, addition: Addition): Promise<Outcome> {
  const { by, key, receipt } = addition;
  const receipts = receipt === undefined ? [] : [receipt];
  // The first swap takes the counter for absent. If it is not, that swap reads it.
  let seen = { value: 0, revision: 0 };
  for (let swaps = 0; swaps < MAX_SWAPS; swaps++) {
    const sum = String(seen.value + by);
    const reply = await port.call('txn', {
      compare: [isChangedAt(key, seen.revision), ...receipts.map((one) => isCreatedAt(one, 0))],
      success: [key, ...receipts].map((one) => putOp(one, sum)),
      failure: [key, ...receipts].map(getOp),
    });
    if (reply.type !== 'ok') return reply;
    if (reply.message.succeeded) return added(sum);
    const [counter, earlier] = reply.message.responses.map((one) => one.response_range?.kvs[0]);
    if (earlier !== undefined) return added(earlier.value);
    seen = { value: Number(counter?.value ?? 0), revision: counter?.mod_revision ?? 0 };
  }
  return { type: 'fail', why: 'other clients were faster each time' };
}

function added(sum: string): Outcome {
  return { type: 'ok', status: 200, headers: {}, body: sum };
}
