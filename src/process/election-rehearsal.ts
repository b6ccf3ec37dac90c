/**
 * V8 compiles a function when it is first called, and zod a schema when it is first used. For the
 * code of an election, that would happen while all writes wait. So each process holds one in memory
 * when it starts. Nothing of it reaches the disk or the network.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { NEWEST_LEVEL } from '../paxos/cluster-level.ts';
import { startCore, step } from '../paxos/core.ts';
import { DEFAULT_CORE_LIMITS } from '../paxos/core-limits.ts';
import { type CoreState, NOTHING_RECOVERED } from '../paxos/core-state.ts';
import type { Input } from '../paxos/effects.ts';
import { majorities, type Membership } from '../paxos/membership.ts';
import type { Message } from '../paxos/messages.ts';
import { parseMessage } from '../transport/messages/message-decoder.ts';
import { encodeBody } from '../transport/messages/message-encoder.ts';

const IDS = [1, 2, 3];
const MEMBERSHIP: Membership = {
  clusterId: '0'.repeat(32),
  epoch: 1,
  members: IDS.map((id) => ({
    id,
    incarnation: String(id).repeat(32),
    role: 'voter',
    peerUrl: '',
    clientUrl: '',
  })),
  quorums: majorities(IDS.length),
  level: NEWEST_LEVEL,
};

/** Replica 1 is elected, and hands over to replica 2 with a last batch. Returns the cores. */
export function rehearseElection(): readonly CoreState[] {
  const common = { membership: MEMBERSHIP, limits: DEFAULT_CORE_LIMITS, firstNonce: 0, nowMs: 0 };
  const cores = IDS.map(
    (self) => startCore({ ...common, self, seed: self, recovered: NOTHING_RECOVERED }).core,
  );
  const inputs: Input[] = [
    { type: 'campaign' },
    { type: 'transfer', to: 2 },
    { type: 'propose', bytes: Buffer.alloc(1) },
  ];
  for (const input of inputs) runToEnd(cores, input);
  return cores;
}

/** Gives the input to the first core, and delivers all messages that follow from it. */
function runToEnd(cores: readonly CoreState[], first: Input): void {
  const queue: [ReplicaId, Input][] = [[1, first]];
  for (const [id, input] of queue) {
    const core = cores[id - 1];
    for (const effect of core === undefined ? [] : step(core, 0, input)) {
      if (effect.type === 'chosen') queue.push([id, { type: 'applied', upTo: effect.slot }]);
      if (effect.type !== 'send') continue;
      encodeAndParse(effect.message);
      queue.push([effect.to, { type: 'message', from: id, message: effect.message }]);
    }
  }
}

function encodeAndParse(message: Message): void {
  parseMessage(JSON.parse(encodeBody(message).toString()));
}
