/**
 * Warms up the election code by running a mock election at startup, with no disk or network I/O. V8
 * compiles functions and zod compiles schemas on first use, which would otherwise happen during a
 * real election, while all writes are blocked.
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

/**
 * Elects replica 1, then transfers leadership to 2 with a final batch. Returns the Paxos states.
 */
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
