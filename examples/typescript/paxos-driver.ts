// A replicated map on `synod/paxos`, with a synced log, snapshots and linearizable reads.
//
//   for id in 1 2 3; do node paxos-driver.js $id & done
//   curl -L -X PUT -d blue http://127.0.0.1:7701/colour
//   curl http://127.0.0.1:7702/colour
//
// It syncs each record by itself, and trusts whoever reaches its port. A server would batch its
// writes, checksum its records and authenticate its peers.
import { randomInt, randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import fs from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer, text } from 'node:stream/consumers';
import { deserialize, serialize } from 'node:v8';
import { type Effect, type Input, type LogRecord, Paxos } from 'synod/paxos';

const self = Number(process.argv[2]);
const basePort = Number(process.env['BASE_PORT'] ?? 7700);
const file = `paxos-${self}.log`;
const SNAPSHOT_SLOTS = 100;
/** A peer that is less far behind needs no snapshot. */
const KEPT_SLOTS = 20;

/** `slot` is the last one applied. The log has no records up to `floor`. */
let state = { slot: 0, floor: 0, values: new Map<string, string>() };
let records: LogRecord[] = [];
/** Wakes the requests that wait for a proposal, a read index or a slot. */
const events = new EventEmitter().setMaxListeners(0);

// The file has a snapshot in its first line, and then a record in each line. A last line without
// its newline was never synced, so no message has depended on it.
if (fs.existsSync(file)) {
  const lines = fs.readFileSync(file, 'utf8').split('\n').slice(0, -1);
  [state, ...records] = lines.map((line) => deserialize(Buffer.from(line, 'base64')));
}
let core = newCore();
saveSnapshot();

function newCore(): Paxos {
  const { floor: trimmedUpTo, slot: appliedUpTo } = state;
  return new Paxos({ self, members: [1, 2, 3], records, appliedUpTo, trimmedUpTo });
}

function lineOf(value: unknown): string {
  return `${serialize(value).toString('base64')}\n`;
}

/** Replaces the file atomically. The last promise and all votes above the floor must stay. */
function saveSnapshot(): void {
  const promise = records.findLast(({ type }) => type === 'promised');
  records = records.filter((one) => one === promise || ('slot' in one && one.slot > state.floor));
  fs.writeFileSync(`${file}.new`, [state, ...records].map(lineOf).join(''), { flush: true });
  fs.renameSync(`${file}.new`, file);
  const folder = fs.openSync('.', 'r');
  fs.fsyncSync(folder);
  fs.closeSync(folder);
}

/** Executes all effects of a step before the next one. A failed disk must end the process. */
function step(input: Input): void {
  const effects = core.step(input);
  try {
    for (const effect of effects) execute(effect);
    if (!effects.some(({ type }) => type === 'chosen')) return;
    step({ type: 'applied', upTo: state.slot });
    events.emit('applied');
    if (state.slot - state.floor < SNAPSHOT_SLOTS) return;
    state.floor = state.slot - KEPT_SLOTS;
    saveSnapshot();
    step({ type: 'trimmed', upTo: state.floor });
  } catch (error) {
    console.error(error);
    process.exit(1);
  }
}

function execute(effect: Effect): void {
  switch (effect.type) {
    case 'write':
      records.push(effect.record);
      return fs.appendFileSync(file, lineOf(effect.record), { flush: true });
    case 'send': // Every earlier write is synced, so `effect.after` is met.
      return void ask(effect.to, 'message', { from: self, message: effect.message });
    case 'chosen': {
      state.slot = effect.slot;
      if (effect.command.type !== 'batch') return;
      const { id, key, value } = deserialize(effect.command.bytes);
      state.values.set(key, value);
      return void events.emit(id);
    }
    case 'fetch':
      return void ask(effect.to, 'slots', effect.from).then((found) =>
        step({ type: 'fetched', from: effect.to, ...found }),
      );
    case 'fetchSnapshot':
      return void installSnapshot(effect.to);
    case 'readIndexed':
      return void events.emit(`read ${effect.nonce}`, effect.readIndex);
    case 'readRefused': // `read` asks again, as it does after a lost message.
      return;
    case 'roleChanged':
      return console.log(`${effect.role}: ${effect.why}`);
    case 'alarm':
      return console.error(`replica ${effect.from} ${effect.reason}`);
  }
}

async function installSnapshot(from: number): Promise<void> {
  const theirs: typeof state | undefined = await ask(from, 'snapshot', undefined);
  if (!theirs || theirs.slot <= state.slot) return step({ type: 'snapshotFailed', from });
  state = { ...theirs, floor: theirs.slot };
  saveSnapshot();
  core = newCore();
  events.emit('applied');
  console.log(`installed a snapshot at slot ${state.slot}`);
}

/** Resolves to `undefined` if the peer does not respond. The core retransmits what matters. */
function ask(peer: number, what: string, argument: unknown) {
  const body = new Uint8Array(serialize(argument));
  const signal = AbortSignal.timeout(2_000);
  return fetch(`http://127.0.0.1:${basePort + peer}/${what}`, { method: 'POST', body, signal })
    .then(async (response) => deserialize(Buffer.from(await response.arrayBuffer())))
    .catch(() => undefined);
}

async function servePeer(request: IncomingMessage): Promise<unknown> {
  const argument = deserialize(await buffer(request));
  if (request.url === '/message') return step({ type: 'message', ...argument });
  if (request.url === '/snapshot') return state;
  if (argument <= state.floor) return { floor: state.floor };
  const latest = new Map(records.flatMap((one) => ('slot' in one ? [[one.slot, one]] : [])));
  const chosen = [...latest.values()].filter(({ slot }) => slot >= argument && slot <= state.slot);
  return { proposals: chosen.toSorted((a, b) => a.slot - b.slot) };
}

/** The core does not repeat a read whose message was lost, so this does, with a new nonce. */
async function read(key: string, signal: AbortSignal): Promise<string | undefined> {
  for (let waitMs = 200; ; waitMs *= 2) {
    signal.throwIfAborted();
    const nonce = randomInt(2 ** 48 - 1);
    const indexed = once(events, `read ${nonce}`, { signal: AbortSignal.timeout(waitMs) });
    step({ type: 'read', nonce });
    const [readIndex] = await indexed.catch(() => []);
    if (readIndex === undefined) continue;
    while (state.slot < readIndex) await once(events, 'applied', { signal });
    return state.values.get(key);
  }
}

async function serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { method, url: key = '/' } = request;
  if (method === 'POST') return response.end(serialize(await servePeer(request)));
  const signal = AbortSignal.timeout(5_000);
  if (method === 'GET') {
    const value = await read(key, signal);
    return response.writeHead(value === undefined ? 404 : 200).end(value);
  }
  if (method !== 'PUT') return response.writeHead(405).end();
  const command = { id: randomUUID(), key, value: await text(request) };
  const { canPropose, leader = self } = core;
  const location = `http://127.0.0.1:${basePort + leader}${key}`;
  if (!canPropose) return response.writeHead(leader === self ? 503 : 307, { location }).end();
  const chosen = once(events, command.id, { signal });
  step({ type: 'propose', bytes: serialize(command) });
  await chosen;
  return response.writeHead(204).end();
}

// After a 504, a write may or may not have been chosen.
createServer((request, response) => {
  serve(request, response).catch((error: unknown) => response.writeHead(504).end(String(error)));
}).listen(basePort + self, '127.0.0.1');
setInterval(() => step({ type: 'tick' }), 10);
