/** An HTTP server that is not a replica. */
import { createServer, type RequestListener } from 'node:http';
import { onTestFinished } from 'vitest';

/** Returns the URL of the server, which closes with the test. */
export async function startFakeServer(
  serve: RequestListener = (_request, response) => void response.writeHead(404).end(),
): Promise<string> {
  const server = createServer(serve);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no port');
  return `http://127.0.0.1:${address.port}`;
}
