/**
 * This replica's recent events, for operators. They are kept in memory, and
 * never contain a key or a value.
 */
import { electionOf, type RoleEvent } from '../../host/replica-events.ts';
import { because, hasCode } from '../../notices/notice.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { MemberStatus } from '../../replica/peers/peers.ts';
import type { ReplicaEvent } from '../../replica/ports.ts';
import { MAX_REASON_CHARS } from '../../transport/limits.ts';
import type { PastEvent } from '../../transport/messages/report-schema.ts';

export const KEPT_EVENTS = 100;

type Facts = Omit<PastEvent, 'at'>;

export class PastEvents {
  readonly #wallMs: () => number;
  #events: readonly PastEvent[] = [];
  #role: Pick<RoleEvent, 'role' | 'leader'> = { role: 'follower', leader: undefined };
  /** Each member's reachability. It is `unheard` until its first response, which logs no event. */
  #members = new Map<ReplicaId, 'unheard' | 'reachable' | 'unreachable'>();

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
    this.#add({ event: 'started' });
  }

  /** The retained events, oldest first. */
  get all(): readonly PastEvent[] {
    return this.#events;
  }

  observe(event: ReplicaEvent): void {
    const facts = event.type === 'role' ? this.#factsOfRole(event) : factsOf(event);
    if (facts !== undefined) this.#add(facts);
  }

  /** Records member changes. Must be polled, since no event says that a member went silent. */
  review(members: readonly Pick<MemberStatus, 'id' | 'reachable'>[]): void {
    // The member list is empty during startup or repair. Do not report that as members leaving.
    if (members.length === 0) return;
    const before = this.#members;
    this.#members = new Map();
    for (const { id, reachable } of members) {
      const was = before.get(id) ?? 'unheard';
      const is = reachable ? 'reachable' : was === 'unheard' ? was : 'unreachable';
      this.#members.set(id, is);
      if (before.size > 0 && !before.has(id)) this.#add({ event: 'joined', member: id });
      if (was !== 'unheard' && is !== was) this.#add({ event: is, member: id });
    }
    for (const id of before.keys()) {
      if (!this.#members.has(id)) this.#add({ event: 'left', member: id });
    }
  }

  #factsOfRole(event: RoleEvent): Facts | undefined {
    const before = this.#role;
    this.#role = event;
    const { ballot, leader, reasonCode, type, why } = electionOf(event, before.role);
    // During a handover, a follower still reports the old leader while the successor campaigns.
    if (type === 'leader') {
      return leader === ballot.leader ? { event: type, member: leader, ballot } : undefined;
    }
    const isNews = type !== 'campaign' && (type !== 'leaderLost' || before.leader !== undefined);
    const text = hasCode(reasonCode, 'overtaken') ? `overtaken by ${why}` : why;
    return isNews ? { event: type, ...because({ ...reasonCode, text }) } : undefined;
  }

  #add({ reason, ...others }: Facts): void {
    const facts = { ...others, reason: reason?.slice(0, MAX_REASON_CHARS) };
    const event = { ...facts, at: new Date(this.#wallMs()).toISOString() };
    // Skip repeats, so that a recurring failure does not evict the event that explains it.
    const last = this.#events.at(-1);
    if (JSON.stringify({ ...last, at: event.at }) === JSON.stringify(event)) return;
    this.#events = [...this.#events, event].slice(-KEPT_EVENTS);
  }
}

function factsOf(happened: Exclude<ReplicaEvent, RoleEvent>): Facts | undefined {
  const event = happened.type;
  switch (event) {
    case 'epoch':
    case 'letIn':
      return { event, epoch: happened.epoch };
    case 'disk':
    case 'memory':
    case 'responseMemory':
      return { event, state: happened.level };
    case 'snapshot':
      return { event, member: happened.from, state: happened.fact };
    case 'alarm':
      return { event, member: happened.from, ...because(happened.reasonCode) };
    case 'refused':
    case 'diverged':
    case 'suspect':
    case 'notLetIn':
    case 'damagedState':
    case 'rebuilds':
      return { event, ...because(happened.reasonCode) };
    case 'cutDamaged':
      return { event };
    case 'caughtUp':
    case 'genesis':
    case 'logHeld':
    case 'logLetGo':
    case 'historyCut':
      return undefined;
    default:
      return unreachable(event);
  }
}
