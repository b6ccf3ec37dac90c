// Three copies of this service form their own cluster. Start them with the arguments 1, 2 and 3,
// and ask any of them:  curl http://127.0.0.1:7605   (also 7615 and 7625)
import { createServer } from 'node:http';
import { startReplica } from 'synod/server';

const id = Number(process.argv[2]);
const portOf = (member: number): number => Number(process.env['PORT'] ?? 7600) + 10 * (member - 1);

const replica = await startReplica({
  replicaId: id,
  dataDir: `visits-${id}`,
  members: [1, 2, 3].map((member) => ({
    id: member,
    clientUrl: `http://127.0.0.1:${portOf(member)}`,
    peerUrl: `http://127.0.0.1:${portOf(member) + 1}`,
  })),
  onFailure: (error) => console.error('the replica failed, and starts again:', error.message),
});

createServer((_, response) => {
  replica.client.increment('visits').then(
    (visits) => response.end(`visit ${visits}\n`),
    () => response.writeHead(503).end('two of the three copies must run\n'),
  );
}).listen(portOf(id) + 5, '127.0.0.1', () => console.log(`copy ${id} is listening`));
