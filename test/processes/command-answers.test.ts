/** What the command does with answers that a small cluster never gives. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SynodCommand } from './synod-command.ts';

/** Answers like a replica with so many keys that it deletes them only in steps. */
async function startFullReplica(keys: Set<string>): Promise<string> {
  const answerTo = async (request: IncomingMessage): Promise<readonly [number, object]> => {
    const { method, url = '' } = request;
    if (method === 'DELETE') {
      return [413, { code: 'too_many_keys', detail: 'too many', outcome: 'not_applied' }];
    }
    if (url.includes('count')) return [200, { revision: 7, count: keys.size }];
    if (method === 'GET') return [200, { revision: 7, items: [...keys].slice(0, 2), next: null }];
    let body = '';
    for await (const chunk of request) body += String(chunk);
    const { then: actions } = JSON.parse(body);
    for (const { key } of actions) keys.delete(key);
    return [200, { succeeded: true, revision: 8, results: actions.map(() => ({ deleted: 1 })) }];
  };
  return listen((request, response) => {
    void answerTo(request).then(([status, json]) => {
      response.writeHead(status, { 'content-type': 'application/json' });
      return response.end(JSON.stringify(json));
    });
  });
}

async function listen(answer: RequestListener): Promise<string> {
  const server = createServer(answer);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  return `http://127.0.0.1:${address.port}`;
}

test('more keys than the server deletes at once are deleted in steps', async () => {
  const keys = new Set(['a', 'b', 'c', 'd', 'e']);
  const synod = new SynodCommand([await startFullReplica(keys)]);
  expect(await synod.run(['del', '--all', '--yes'])).toEqual({
    status: 0,
    stdout: expect.stringMatching(/^ok\t5 deleted\trevision 8\t/),
    stderr: `5 keys are too many to delete at once: deleting in steps\nTo undo this:  synod undo 8..8 --deletes --endpoints=${synod.endpoints}\n`,
  });
  expect(keys.size).toBe(0);
});

test('a backup that arrives damaged replaces no good one', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-damaged-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, 'a.backup');
  writeFileSync(file, 'the good one');
  const synod = new SynodCommand([await listen((_, response) => response.end('{"format":"syn'))]);
  expect(await synod.run(['backup', file, '--force'])).toMatchObject({
    status: 5,
    stderr: expect.stringContaining('the downloaded backup is corrupt'),
  });
  expect(readFileSync(file, 'utf8')).toBe('the good one');
  expect(readdirSync(folder)).toEqual(['a.backup']);
});
