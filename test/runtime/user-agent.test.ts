/** Requests that go out without `fetch`, which would name itself. */
import { lookup } from 'node:dns';
import type { RequestListener } from 'node:http';
import { expect, test } from 'vitest';
import { loadKeys } from '../../src/api/jwt/key-source.ts';
import { senderWith } from '../../src/backup/stores/aws-network.ts';
import { fetchWith } from '../../src/client/tls.ts';
import { postToPeer } from '../../src/transport/peer-request.ts';
import { SETTINGS } from '../api/jwt/issuer.ts';
import { serveKeys } from '../api/jwt/key-server.ts';
import { startFakeServer } from '../support/fake-server.ts';

test("requests for an issuer's keys, to S3, to a peer and from the client name Synod", async () => {
  const agents: unknown[] = [];
  const respond: RequestListener = ({ headers }, response) => {
    agents.push(headers['user-agent']);
    response.end('{"keys":[]}');
  };
  const url = await startFakeServer(respond);
  await loadKeys({ ...SETTINGS, ...(await serveKeys(respond)) });
  await (await senderWith({})(url, { method: 'GET', headers: {} })).body.text();
  await new Promise((onEnd) => {
    postToPeer(new URL(url), { body: Buffer.alloc(1), onStatus() {}, onData() {}, onEnd, lookup });
  });
  await (await fetchWith({})(url, {})).text();
  await (await fetchWith({})(url, { headers: { 'User-Agent': 'shop' } })).text();
  expect(agents).toEqual(['synod', 'synod', 'synod', 'synod', 'shop']);
});
