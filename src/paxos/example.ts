/**
 * Start here. This example drives three Multi-Paxos cores by hand until all of them have applied the
 * same command. A test runs it (test/paxos/example.test.ts).
 *
 * The contract between a core and its driver:
 *
 * 1. The driver passes one input at a time to `step`: a message, a tick, a batch to propose. `step`
 *    changes the core and returns effects. It never waits for anything.
 * 2. The driver executes the effects in order. It makes every `write` durable, also in order.
 * 3. A message may depend on a write. For example, a promise must not leave before it is durable,
 *    because an acceptor that forgot it in a crash could break it. So a `send` with `after: n` waits
 *    for the core's n-th write, and one with `after: 0` may leave at once. The network may lose or
 *    repeat any message.
 * 4. A `chosen` command is final. Every replica gets the same commands in the same slots. The driver
 *    applies them to its store in that order and reports them as `applied`.
 *
 * Here a write is durable as soon as it is in the array `disk`. The server's driver
 * (src/replica/loop.ts) writes many records with one sync and holds messages back meanwhile. It also
 * passes regular ticks. With these, a core campaigns automatically and resends lost messages.
 */
import { assert } from '../runtime/assert.ts';
import type { ReplicaId } from './ballot.ts';
import type { Command } from './command.ts';
import { startCore, step } from './core.ts';
import { DEFAULT_CORE_LIMITS } from './core-limits.ts';
import { type CoreState, NOTHING_RECOVERED } from './core-state.ts';
import type { Input, LogRecord } from './effects.ts';
import { majorities, type Membership } from './membership.ts';
import type { Message } from './messages.ts';

interface ExampleReplica {
  readonly core: CoreState;
  readonly disk: LogRecord[];
  readonly store: Command[];
}

export function orderOneCommand(bytes: Uint8Array): readonly ExampleReplica[] {
  const replicas = [startReplica(1), startReplica(2), startReplica(3)] as const;
  const network: { from: ReplicaId; to: ReplicaId; message: Message }[] = [];

  function drive(replica: ExampleReplica, input: Input): void {
    const { core, disk, store } = replica;
    for (const effect of step(core, 0, input)) {
      if (effect.type === 'write') {
        disk.push(effect.record);
      } else if (effect.type === 'send') {
        assert(effect.after <= disk.length, 'a message leaves after the write that it depends on');
        network.push({ from: core.self, to: effect.to, message: effect.message });
      } else if (effect.type === 'chosen') {
        store.push(effect.command);
        drive(replica, { type: 'applied', upTo: effect.slot });
      }
    }
  }

  /** Delivers all messages, including the answers that they cause. */
  function deliver(): void {
    for (const { from, to, message } of network) {
      const receiver = replicas.find(({ core }) => core.self === to);
      if (receiver !== undefined) drive(receiver, { type: 'message', from, message });
    }
    network.length = 0;
  }

  const [leader] = replicas;
  // Phase 1: `prepare` and `promise`. The new leader then gets a `NOOP` of its own chosen in slot 1.
  drive(leader, { type: 'campaign' });
  deliver();
  // Phase 2: `accept` and `accepted`. Slot 2 is chosen, and the leader applies the command.
  drive(leader, { type: 'propose', bytes });
  deliver();
  // The next heartbeat tells the followers that slot 2 is chosen, and they apply the command too.
  drive(leader, { type: 'tick', diskStalled: false });
  deliver();
  return replicas;
}

const MEMBERSHIP: Membership = {
  clusterId: 'c'.repeat(32),
  epoch: 1,
  members: [1, 2, 3].map((id) => ({
    id,
    incarnation: String(id).repeat(32),
    role: 'voter',
    peerUrl: `http://replica-${id}:7700`,
    clientUrl: `http://replica-${id}:7600`,
  })),
  quorums: majorities(3),
};

function startReplica(self: ReplicaId): ExampleReplica {
  const { core } = startCore({
    self,
    membership: MEMBERSHIP,
    limits: { ...DEFAULT_CORE_LIMITS, heartbeatTicks: 1 },
    recovered: NOTHING_RECOVERED,
    seed: self,
    firstNonce: 0,
    nowMs: 0,
  });
  return { core, disk: [], store: [] };
}
