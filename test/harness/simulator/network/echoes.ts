/**
 * Messages that arrive again and again, as from a broken proxy: what a leader or candidate sent, or
 * was answered. No replica may take such a copy for a sign of life, whether its ballot is over or
 * not.
 */
import type { Ballot, ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { isSameBallot } from '../ghost/ranks.ts';
import type { Plan } from '../plan/plan.ts';
import type { Probes } from '../probes/probes.ts';
import type { Random, RandomStreams } from '../random.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

/** For each receiver, this many messages are remembered, each of another type or ballot. */
const MAX_KEPT = 12;

interface Said {
  readonly type: PeerMessage['type'];
  readonly ballot: Ballot;
  /** Delivers another copy. */
  readonly arrive: () => void;
}

export class Echoes {
  readonly #time: VirtualTime;
  readonly #said = new Map<ReplicaId, Said[]>();
  #isOver = false;

  constructor(time: VirtualTime) {
    this.#time = time;
  }

  note(to: ReplicaId, message: PeerMessage, arrive: () => void): void {
    const ballot = ballotOf(message);
    if (ballot === undefined) return;
    const { type } = message;
    const said = this.#said.get(to) ?? [];
    if (said.some((known) => known.type === type && isSameBallot(known.ballot, ballot))) return;
    said.push({ type, ballot, arrive });
    if (said.length > MAX_KEPT) said.shift();
    this.#said.set(to, said);
  }

  /**
   * For each of these replicas, repeats one message whose ballot is wanted there. Returns false if
   * there is none.
   */
  begin(
    ids: readonly ReplicaId[],
    options: {
      readonly random: Random;
      readonly everyMs: number;
      readonly isWanted: (at: ReplicaId, ballot: Ballot) => boolean;
    },
  ): boolean {
    const { everyMs, isWanted, random } = options;
    const echoes = ids.flatMap((id) => {
      const wanted = (this.#said.get(id) ?? []).filter(({ ballot }) => isWanted(id, ballot));
      return wanted.length === 0 ? [] : [{ id, said: random.pick(wanted) }];
    });
    const again = (): void => {
      if (this.#isOver) return;
      for (const { said } of echoes) said.arrive();
      this.#time.after(everyMs, again);
    };
    if (echoes.length > 0) again();
    return echoes.length > 0;
  }

  end(): void {
    this.#isOver = true;
  }
}

/** Undefined: the message is neither from nor to a leader or candidate. */
function ballotOf(message: PeerMessage): Ballot | undefined {
  switch (message.type) {
    case 'prepare':
    case 'accept':
    case 'heartbeat':
    case 'confirmLeader':
    case 'accepted':
    case 'heard':
    case 'leaderConfirmed':
    case 'confirmRead':
    case 'readConfirmed':
      return message.ballot;
    default:
      return undefined;
  }
}

/** The share of worlds with a healed core that have repeated messages. */
const ECHOES = 0.4;
/** The share of these in which the messages belong to ballots that are over. */
const OVER = 0.5;

/**
 * In some worlds, each replica receives one old message again and again until all replicas heal.
 */
export function beginEchoes(
  world: {
    readonly ghost: Ghost;
    readonly network: { readonly echoes: Echoes };
    readonly plan: Plan;
    readonly probes: Probes;
    readonly streams: RandomStreams;
    readonly record: (what: 'fault', text: string) => void;
  },
  ids: readonly ReplicaId[],
): void {
  const { ghost, network, plan, probes, streams, record } = world;
  const random = streams.of('echoes');
  if (!random.chance(ECHOES)) return;
  const areOver = random.chance(OVER);
  const isWanted = (at: ReplicaId, ballot: Ballot): boolean =>
    ghost.hasPromisedAbove(at, ballot) === areOver;
  const options = { random, everyMs: plan.limits.tickMs, isWanted };
  if (!network.echoes.begin(ids, options)) return;
  probes.reached(areOver ? 'lastingEcho' : 'lastingEchoOfLeader');
  record(
    'fault',
    `until all heal: messages of ballots that are ${areOver ? '' : 'not '}over arrive repeatedly`,
  );
}
