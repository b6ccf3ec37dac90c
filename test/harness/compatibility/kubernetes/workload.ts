/** Many objects through API servers, and watches that must see each of them once. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { z } from 'zod';
import { eventually } from '../sandbox.ts';
import type { ApiServer } from './api-server.ts';

export const MAPS = '/api/v1/namespaces/load/configmaps';
export const OBJECTS = 10_000;
const LARGE_EVERY = 500;
const WRITERS_PER_SERVER = 6;

const versioned = z.object({
  metadata: z.object({ name: z.string(), resourceVersion: z.string() }),
});
const event = z.object({ type: z.string(), object: versioned });
const listed = z.object({
  metadata: z.object({ resourceVersion: z.string(), continue: z.string().optional() }),
  items: z.array(versioned),
});

/** 1 MB of data that does not compress. */
export function largeData(): string {
  return randomBytes(1_000_000).toString('base64');
}

export class Workload {
  readonly latenciesMs: number[] = [];
  /** The bodies of responses that were not 201, for each server. */
  readonly errors: readonly string[][];
  readonly acknowledged = new Set<string>();
  begun = 0;
  readonly #servers: readonly ApiServer[];

  constructor(servers: readonly ApiServer[]) {
    this.#servers = servers;
    this.errors = servers.map(() => []);
  }

  /** Nothing is retried. */
  async run(): Promise<void> {
    const writers = this.#servers.flatMap((server, at) =>
      Array.from({ length: WRITERS_PER_SERVER }, () => this.#write(server, this.errors[at] ?? [])),
    );
    await Promise.all(writers);
  }

  async #write(server: ApiServer, errors: string[]): Promise<void> {
    while (this.begun < OBJECTS) {
      this.begun += 1;
      const name = `map-${this.begun}`;
      const value =
        this.begun % LARGE_EVERY === 0 ? largeData() : randomBytes(1000).toString('base64');
      const fromMs = performance.now();
      const response = await server.ask('POST', MAPS, {
        metadata: { name },
        binaryData: { value },
      });
      const text = await response.text();
      this.latenciesMs.push(performance.now() - fromMs);
      if (response.status === 201) this.acknowledged.add(name);
      else errors.push(`${response.status} ${text.trim()}`);
    }
  }
}

/** Each object as `name@resourceVersion`, read in pages. */
export async function listMaps(
  server: ApiServer,
): Promise<{ readonly version: string; readonly objects: readonly string[] }> {
  const objects: string[] = [];
  for (let next = ''; ;) {
    const { items, metadata } = listed.parse(
      JSON.parse(await server.expect(200, 'GET', `${MAPS}?limit=500&continue=${next}`)),
    );
    objects.push(...items.map(idOf));
    if (metadata.continue === undefined) return { version: metadata.resourceVersion, objects };
    next = metadata.continue;
  }
}

function idOf({ metadata }: z.infer<typeof versioned>): string {
  return `${metadata.name}@${metadata.resourceVersion}`;
}

const versionOf = (id: string): number => Number(id.split('@')[1]);

/** Watches as an informer does: when the server ends the watch, it goes on from the last version. */
export class MapWatch {
  readonly #seen: string[] = [];
  readonly #stop = new AbortController();
  #failure: unknown;

  constructor(server: ApiServer, version: string) {
    this.#follow(server, version).catch((error: unknown) => (this.#failure = error));
  }

  /** Throws unless it has seen exactly these, in the order of their versions. */
  async expectOnly(objects: readonly string[]): Promise<void> {
    const isDone = async () => this.#failure !== undefined || this.#seen.length >= objects.length;
    await eventually('all events', isDone).finally(() =>
      this.#stop.abort(assert.ifError(this.#failure)),
    );
    assert.deepEqual(
      this.#seen,
      objects.toSorted((a, b) => versionOf(a) - versionOf(b)),
    );
  }

  async #follow(server: ApiServer, from: string): Promise<void> {
    for (let version = from; ;) {
      const { body, status } = await server.ask(
        'GET',
        `${MAPS}?watch&resourceVersion=${version}`,
        undefined,
        this.#stop.signal,
      );
      assert.equal(status, 200);
      for await (const line of createInterface(Readable.from(body ?? []))) {
        assert.ok(line.startsWith('{"type":"ADDED"'), line.slice(0, 500));
        const { object } = event.parse(JSON.parse(line));
        this.#seen.push(idOf(object));
        version = object.metadata.resourceVersion;
      }
    }
  }
}
