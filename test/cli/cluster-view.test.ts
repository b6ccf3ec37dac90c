/** Which replica is believed if two see the cluster differently. */
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { viewCluster } from '../../src/cli/cluster/cluster-view.ts';
import { openSession } from '../../src/cli/session.ts';

interface View {
  readonly replica: number;
  readonly leader: number | null;
  /** The replicas that this one can reach. */
  readonly reaches: readonly number[];
}

async function startReplica(answer: RequestListener): Promise<string> {
  const server = createServer(answer);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no port');
  return `http://127.0.0.1:${address.port}`;
}

function send(response: ServerResponse, { leader, reaches, replica }: View): void {
  const members = [1, 2, 3].map((id) => {
    const url = `http://replica-${id}:7600`;
    return { id, role: 'voter', clientUrl: url, peerUrl: url, reachable: reaches.includes(id) };
  });
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify({ replica, leader, members }));
}

/** The replicas that can be reached, according to the view that the command takes. */
async function reachable(...endpoints: readonly string[]): Promise<readonly number[]> {
  const found: number[] = [];
  await openSession({ endpoints: endpoints.join(',') }, async (session) => {
    const { members } = await viewCluster(session);
    found.push(...members.filter((member) => member.reachable).map(({ id }) => id));
  });
  return found;
}

test('the leader is believed, also if a follower answers first', async () => {
  let asked: ServerResponse | undefined;
  let hasFollowerAnswered = false;
  const answerSecond = (): void => {
    if (asked === undefined || !hasFollowerAnswered) return;
    send(asked, { replica: 2, leader: 2, reaches: [1, 2] });
  };
  const leader = await startReplica((_, response) => {
    asked = response;
    answerSecond();
  });
  const follower = await startReplica((_, response) => {
    response.once('close', () => {
      hasFollowerAnswered = true;
      answerSecond();
    });
    send(response, { replica: 1, leader: 2, reaches: [1, 2, 3] });
  });
  expect(await reachable(follower, leader)).toEqual([1, 2]);
});

test('a follower is believed if the leader cannot be reached, and no replica that is cut off', async () => {
  const cutOff = await startReplica((_, response) => {
    send(response, { replica: 1, leader: null, reaches: [1] });
  });
  const follower = await startReplica((_, response) => {
    send(response, { replica: 3, leader: 2, reaches: [2, 3] });
  });
  expect(await reachable(cutOff, follower)).toEqual([2, 3]);
});
