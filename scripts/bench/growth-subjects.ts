/** The rows of growth.ts: what users can have many of, and an operation that could suffer from it. */
import { Agent, type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import { json } from 'node:stream/consumers';
import { z } from 'zod';

import { toBytes } from '../../test/harness/etcd-wire/wire.ts';
import { followTwoPrefixes } from './growth-renders.ts';
import { fill } from './load.ts';
import { ADMIN_TOKEN } from './synod.ts';
import type { SystemReplica } from './system.ts';
import { openAll } from './watchers.ts';

export interface Subject {
  readonly what: string;
  readonly operation: string;
  readonly usual: number;
  /** Creates `count` of them. */
  readonly gather: (port: Port, count: number) => Promise<Crowd>;
}

export interface Crowd {
  readonly port: Port;
  /** Leaves the number as it is. */
  operate(): Promise<unknown>;
  /** Closes the clients that `port` does not know. */
  readonly leave?: () => Promise<void>;
}

const AT_ONCE = 50;
const TTL = { ttl: '1h' };
const RULES = [{ allow: 'write', keys: 'team/' }];

/** Requests to one replica. Closing it ends its watches, waits and connections. */
export class Port {
  readonly replica: SystemReplica;
  readonly #agent = new Agent({ keepAlive: true });
  #held: readonly Socket[] = [];

  constructor(replica: SystemReplica) {
    this.replica = replica;
  }

  /** Rejects unless the response is a success. Paths of `/v3` go to the etcd port. */
  async send(method: string, path: string, body?: object, more: object = {}): Promise<unknown> {
    const origin = path.startsWith('/v3/') ? this.replica.etcdUrl : this.replica.clientUrl;
    const admin = /^\/v1\/access|^\/v3\/auth/.test(path) && {
      Authorization: `Bearer ${ADMIN_TOKEN}`,
    };
    const headers = { ...admin, ...(body && { 'Content-Type': 'application/json' }), ...more };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(origin + path, { method, headers, agent: this.#agent }, resolve)
        .on('error', reject)
        .end(body && JSON.stringify(body));
    });
    const answer = await json(response);
    if ((response.statusCode ?? 0) < 300) return answer;
    throw new Error(`${method} ${path}: ${JSON.stringify(answer)}`);
  }

  /** Opens a connection for each target, and keeps it. */
  async hold(targets: readonly string[]): Promise<void> {
    this.#held = await openAll(this.replica, targets, () => undefined);
  }

  close(): void {
    // A replica keeps the watch of a client that may only have half-closed.
    for (const socket of this.#held) socket.resetAndDestroy();
    this.#agent.destroy();
  }
}

export const SUBJECTS: readonly Subject[] = [
  {
    what: 'keys',
    operation: 'put',
    usual: 10_000,
    gather: async (port, keys) => {
      await fill(port.replica.etcdUrl, { keys, valueBytes: 16, keyShape: 'short' });
      return { port, operate: () => put(port) };
    },
  },
  {
    what: 'keys rendered from two prefixes',
    operation: 'put, read both at one revision',
    usual: 1_000,
    gather: async (port, count) => ({
      port,
      ...(await followTwoPrefixes(port.replica.clientUrl, count)),
    }),
  },
  watches('keys', (at) => `key=watched/${at}`),
  watches('prefixes', (at) => `prefix=watched/${at}/`),
  watches('ranges with a common prefix', (at) => `start=watched/a${at}&end=watched/b${at}`),
  {
    what: 'connections',
    operation: 'connect, get, close',
    usual: 500,
    gather: async (port, count) => {
      await put(port);
      await port.hold(Array.from({ length: count }, () => PUT_PATH));
      const operate = async () => (await openAll(port.replica, [PUT_PATH], () => {}))[0]?.destroy();
      return { port, operate };
    },
  },
  addedAndRemoved('leases', 'grant, revoke', 500, async (port) => {
    const id = await grant(port);
    return () => port.send('DELETE', `/v1/leases/${id}`);
  }),
  {
    what: 'leases',
    operation: 'renew',
    usual: 500,
    // The leases of the previous row are still there.
    gather: async (port) => {
      const id = await grant(port);
      return { port, operate: () => port.send('POST', `/v1/leases/${id}/keepalive`) };
    },
  },
  addedAndRemoved('locks', 'acquire, release', 500, (port, name) => acquire(port, name, TTL)),
  waiters('waiters', (port) =>
    Promise.resolve(() => acquire(port, 'queue', { ...TTL, wait: '1m' })),
  ),
  waiters('etcd waiters', async (port) => {
    const lease = fieldOf(await port.send('POST', '/v3/lease/grant', { TTL: 3_600 }), 'ID');
    return async () => {
      const held = await port.send('POST', '/v3/lock/lock', { name: toBytes('queue'), lease });
      return () => port.send('POST', '/v3/lock/unlock', { key: fieldOf(held, 'key') });
    };
  }),
  addedAndRemoved('tokens', 'add, delete', 400, async (port, name) => {
    await port.send('POST', '/v1/access/tokens', { name, rules: RULES, ...TTL });
    return () => port.send('DELETE', `/v1/access/tokens/${name}`);
  }),
  addedAndRemoved('users', 'add, delete', 400, async (port, name) => {
    await port.send('POST', '/v3/auth/user/add', { name, options: { no_password: true } });
    return () => port.send('POST', '/v3/auth/user/delete', { name });
  }),
  addedAndRemoved('roles and users', 'add, delete a role', 400, async (port, name) => {
    await port.send('POST', '/v3/auth/role/add', { name });
    return () => port.send('POST', '/v3/auth/role/delete', { role: name });
  }),
  addedAndRemoved('quotas', 'set, put, delete', 400, async (port, name) => {
    await port.send('PUT', `/v1/quotas?prefix=${name}/`, { maxKeys: 10 });
    return async () => {
      await port.send('PUT', `/v1/kv/${name}/key`, {});
      return port.send('DELETE', `/v1/quotas?prefix=${name}/`);
    };
  }),
];

const PUT_PATH = '/v1/kv/watched/other';

/** Undoes what returned it. */
type Undo = () => Promise<unknown>;

function put(port: Port): Promise<unknown> {
  return port.send('PUT', PUT_PATH, {});
}

async function grant(port: Port): Promise<string> {
  return fieldOf(await port.send('POST', '/v1/leases', TTL), 'id');
}

async function acquire(port: Port, name: string, body: object): Promise<Undo> {
  const fence = fieldOf(await port.send('POST', `/v1/locks/${name}`, body), 'fence');
  return () => port.send('DELETE', `/v1/locks/${name}`, undefined, { Fence: `${name}=${fence}` });
}

function watches(kind: string, queryOf: (at: number) => string): Subject {
  return {
    what: `watches of ${kind}`,
    operation: 'put that matches none',
    usual: 500,
    gather: async (port, count) => {
      await port.hold(Array.from({ length: count }, (_, at) => `/v1/watch?${queryOf(at)}`));
      return { port, operate: () => put(port) };
    },
  };
}

function addedAndRemoved(
  what: string,
  operation: string,
  usual: number,
  add: (port: Port, name: string) => Promise<Undo>,
): Subject {
  const gather: Subject['gather'] = async (port, count) => {
    let added = 0;
    const addNext = () => add(port, `service-${(added += 1)}`);
    await manyTimes(count, addNext);
    return { port, operate: async () => (await addNext())() };
  };
  return { what, operation, usual, gather };
}

/** `join` makes a client, which is a function that waits for the lock. */
function waiters(what: string, join: (port: Port) => Promise<() => Promise<Undo>>): Subject {
  const gather: Subject['gather'] = async (port, count) => {
    let onHeld: (passOn: Undo) => void;
    let onFailed: (error: unknown) => void;
    const nextHolder = () =>
      new Promise<Undo>((resolve, reject) => ([onHeld, onFailed] = [resolve, reject]));
    const queue = (wait: () => Promise<Undo>): void => {
      wait().then(
        (release) => onHeld(() => release().then(() => queue(wait))),
        // Closing the port fails the waits too, but by then the last holder is known.
        (error: unknown) => onFailed(error),
      );
    };
    const first = nextHolder();
    await manyTimes(count, async () => queue(await join(port)));
    let passOn = await first;
    const operate = async (): Promise<void> => {
      [passOn] = await Promise.all([nextHolder(), passOn()]);
    };
    return { port, operate };
  };
  return { what, operation: 'pass the lock on, queue again', usual: 100, gather };
}

async function manyTimes(count: number, act: () => Promise<unknown>): Promise<void> {
  for (let left = count; left > 0; left -= AT_ONCE)
    await Promise.all(Array.from({ length: Math.min(left, AT_ONCE) }, act));
}

function fieldOf(response: unknown, name: string): string {
  const field = z.looseObject({}).parse(response)[name];
  return `${z.union([z.string(), z.number()]).parse(field)}`;
}
