/** `GET /v1/snapshot`: a stream that ends normally only if it is complete. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Backup } from '../../../src/replica/state/backup.ts';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { until } from '../../support/until.ts';
import { call, openSocket } from '../raw-client.ts';

let http: HttpFixture;

beforeAll(async () => {
  http = await startHttp();
});
afterAll(() => http.server.close());

class Pieces implements Backup {
  readonly clusterId = 'c'.repeat(32);
  readonly slot = 90;
  closed = 0;
  readonly #pieces: (Buffer | Error)[];

  constructor(...pieces: readonly (Buffer | Error)[]) {
    this.#pieces = [...pieces];
  }

  next(done: (error: Error | undefined, piece: Uint8Array | undefined) => void): void {
    const piece = this.#pieces.shift();
    if (piece instanceof Error) done(piece, undefined);
    else done(undefined, piece);
  }

  close(): void {
    this.closed += 1;
  }
}

function open(port = http.port): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    get({ port, path: '/v1/snapshot' }, resolve).on('error', reject);
  });
}

async function bytesOf(response: IncomingMessage): Promise<Buffer> {
  const pieces: Buffer[] = [];
  for await (const piece of response) pieces.push(Buffer.from(piece));
  return Buffer.concat(pieces);
}

function give(backup: Backup): void {
  http.replica.backupOutcome = { type: 'backup', backup };
}

test('streams all pieces in order, followed by their digest', async () => {
  const backup = new Pieces(Buffer.from('one'), Buffer.alloc(3_000_000, 2), Buffer.from('three'));
  give(backup);
  const response = await open();
  const bytes = await bytesOf(response);
  expect(bytes.length).toBe(3_000_008);
  const digest = createHash('sha256').update(bytes).digest('base64');
  expect(response.headers).toMatchObject({
    'content-type': 'application/vnd.synod.backup',
    'content-disposition': 'attachment; filename="synod-cccccccc-slot-90.backup"',
    trailer: 'Repr-Digest',
  });
  expect(response.trailers).toEqual({ 'repr-digest': `sha-256=:${digest}:` });
  expect(backup.closed).toBe(1);
});

test('waits for a client that pauses for longer than an idle connection may', async () => {
  const own = await startHttp({ idleSocketMs: 1_000, requestMs: 1 });
  onTestFinished(() => own.server.close());
  const backup = new Pieces(...Array.from({ length: 40 }, () => Buffer.alloc(1_000_000)));
  own.replica.backupOutcome = { type: 'backup', backup };
  const response = await open(own.port);
  // Node lets a socket with unsent data time out twice before it reports that.
  for (let turn = 0; turn < 3; turn += 1)
    await once(connect(own.port, '127.0.0.1').resume(), 'close');
  expect((await bytesOf(response)).length).toBe(40_000_000);
});

test('cuts off a backup that cannot be read to its end', async () => {
  const backup = new Pieces(Buffer.from('one'), new Error('the disk failed'));
  give(backup);
  const response = await open();
  await expect(bytesOf(response)).rejects.toThrow('aborted');
  expect(response.complete).toBe(false);
  expect(backup.closed).toBe(1);
});

test('refuses a backup if the replica cannot make one', async () => {
  http.replica.backupOutcome = { type: 'notDone', reason: 'noLeader' };
  const response = await call(http.port, 'GET', '/v1/snapshot');
  expect([response.status, JSON.parse(response.body).code]).toEqual([503, 'no_leader']);
  const head = await call(http.port, 'HEAD', '/v1/snapshot');
  expect(head.status).toBe(405);
  const unknown = await call(http.port, 'GET', '/v1/snapshot?at=5');
  expect(unknown.status).toBe(400);
});

test('refuses a third backup at the same time, until a client leaves', async () => {
  const endless = (): Backup => {
    const backup = new Pieces();
    backup.next = (done) => setImmediate(() => done(undefined, Buffer.alloc(64 * 1024)));
    return backup;
  };
  const taken: IncomingMessage[] = [];
  for (let count = 0; count < 2; count += 1) {
    give(endless());
    taken.push(await open());
  }
  give(new Pieces(Buffer.from('all')));
  const refused = await call(http.port, 'GET', '/v1/snapshot');
  expect([refused.status, JSON.parse(refused.body).code]).toEqual([503, 'overloaded']);
  for (const response of taken) response.destroy();
  const ask = async (): Promise<number> => (await call(http.port, 'GET', '/v1/snapshot')).status;
  for (let look = 0; look < 1_000 && (await ask()) === 503; look += 1);
  give(new Pieces(Buffer.from('all')));
  expect(await ask()).toBe(200);
  expect(http.reached).toContain('backups');
});

test('frees the place of a client that left before the backup was ready', async () => {
  const { replica } = http;
  const backup = replica.backup.bind(replica);
  const begins: (() => void)[] = [];
  replica.backup = (options, done) => void begins.push(() => backup(options, done));
  const left = [new Pieces(Buffer.from('all')), new Pieces(Buffer.from('all'))];
  for (const one of left) {
    const client = await openSocket(http.port, 'GET /v1/snapshot HTTP/1.1\r\nHost: a\r\n\r\n');
    await until(() => begins.length === 1);
    await new Promise((resolve) => client.once('close', resolve).resetAndDestroy());
    // The server notices this a little later.
    await call(http.port, 'GET', '/livez');
    give(one);
    for (const begin of begins.splice(0)) begin();
  }
  replica.backup = backup;
  await until(() => left.every(({ closed }) => closed === 1));
  give(new Pieces(Buffer.from('all')));
  expect((await call(http.port, 'GET', '/v1/snapshot')).status).toBe(200);
});
