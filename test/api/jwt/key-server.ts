/** An issuer's HTTPS server on the loopback address, with a CA of its own. It ends with its test. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import { onTestFinished } from 'vitest';
import { TestCa } from '../../support/certificates.ts';

export async function serveKeys(respond: RequestListener, host = '127.0.0.1') {
  const { caFile, certFile, keyFile } = await (await TestCa.create()).certify({ host });
  const server = createServer(
    { cert: readFileSync(certFile), key: readFileSync(keyFile) },
    respond,
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  return { keysUrl: `https://127.0.0.1:${port}/keys`, caFile };
}
