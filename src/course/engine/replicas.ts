/** Simulated Multi-Paxos replicas (R1, R2...), each running the server's real Paxos core. */
import { assert, missing } from '../../runtime/assert.ts';
import { type Ballot, formatBallot, isHigher, ZERO_BALLOT } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { DEFAULT_CORE_LIMITS } from '../../paxos/core-limits.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import { startCore } from '../../paxos/core.ts';
import type { Effect, Input, LogRecord } from '../../paxos/effects.ts';
import { hasUnannounced } from '../../paxos/leadership/heartbeats.ts';
import { canPropose } from '../../paxos/phase2.ts';
import { mayCampaign } from '../../paxos/lost-votes/suspect.ts';
import { isVoter, type Membership } from '../../paxos/membership.ts';
import { canStop, startNextEpoch } from '../../paxos/reconfiguration/epochs.ts';
import { changeTo, tellReplica, whyBroken } from './rule-breaking.ts';
import { Clients } from './clients.ts';
import { type LogMessage, plainCommand, showCommand, showMessage } from './log-messages.ts';
import { firstMembership, idOf, nextMembership, showVoters, standingOf } from './members.ts';
import { countsFor, lossOf, withPeerCount } from './old-disks.ts';
import type { Actor, Office, Row, Rule, Scene, Setting } from './run.ts';
import type { Choice, Order, Processes, Reaction, Verb } from './processes.ts';
import { type Disk, emptyDisk, recoveredFrom, written } from './replica-disk.ts';
import {
  logOf,
  readBoundRow,
  type Replica,
  replicaRows,
  votersRow,
  writesRow,
} from './replica-rows.ts';
import { whyServing } from './why-clients.ts';
import { whyReplica } from './why-log.ts';
import { whyServer } from './why-server.ts';
import { Votes } from './votes.ts';
import type { Reason } from './why.ts';
import type { Words } from './words.ts';

type Sent = Reaction<LogMessage>['sends'][number];

export class Replicas implements Processes<LogMessage> {
  readonly actors: readonly Actor[];
  /** The membership of the first epoch. */
  readonly #membership: Membership;
  readonly #setting: Setting;
  readonly #words: Words;
  readonly #showBallot: (ballot: Ballot) => string;
  readonly #replicas = new Map<string, Replica>();
  readonly #copies = new Map<string, Disk>();
  readonly #votes = new Votes();
  readonly #clients: Clients;
  /** The forwarded commands that were proposed. Like the server, a leader ignores a copy. */
  readonly #forwarded = new Set<Uint8Array>();
  /** Maps each round number to the first replica that used it. */
  readonly #owners = new Map<number, number>();
  #broken: ReadonlySet<Rule> = new Set();
  #sharesRound = false;

  constructor(setting: Setting, words: Words) {
    const { actors, hasFullBallots, rounds } = setting;
    this.#setting = setting;
    this.actors = actors.map((name) => ({ name, role: 'replica' }));
    this.#words = words;
    this.#showBallot = (ballot) =>
      hasFullBallots === true ? formatBallot(ballot) : String(ballot.round);
    this.#membership = firstMembership(setting);
    this.#clients = new Clients(words);
    for (const name of actors) {
      const round = rounds?.[name];
      const promised = round === undefined ? ZERO_BALLOT : { round, leader: idOf(name) };
      this.#start(name, { ...emptyDisk(this.#membership), promised });
    }
  }

  get sharesRound(): boolean {
    return this.#sharesRound;
  }

  setBroken(broken: ReadonlySet<Rule>): void {
    this.#broken = broken;
  }

  verbsOf(name: string): readonly Verb[] {
    const { core } = this.#of(name);
    const { hasClients, hasOldDisks } = this.#setting;
    const hasLeader = (core.election.leader ?? core.self) !== core.self;
    const offers: readonly (readonly [Verb, boolean])[] = [
      ['propose', hasClients !== true && (canPropose(core) || hasStopped(core))],
      ['write', hasClients === true && (canPropose(core) || hasLeader)],
      ['read', hasClients === true],
      ['campaign', mayCampaign(core)],
      ['tick', true],
      ['copy', hasOldDisks === true],
      ['restore', this.#copies.has(name)],
      ['replace', canStop(core) && nextMembership(core.membership) !== undefined],
    ];
    return offers.flatMap(([verb, isOffered]) => (isOffered ? [verb] : []));
  }

  action(name: string, { atDelay = 0, value = '', verb }: Order): Reaction<LogMessage> {
    const request = { at: name, since: atDelay };
    if (verb === 'campaign') return this.#step(name, { type: 'campaign' });
    if (verb === 'tick') return this.#step(name, { type: 'tick', diskStalled: false });
    if (verb === 'copy' || verb === 'restore') return this.#handleDisk(name, verb);
    if (verb === 'replace') return this.#replace(name);
    if (verb === 'read')
      return this.#step(name, { type: 'read', nonce: this.#clients.read(request) });
    const bytes = new TextEncoder().encode(value);
    if (verb === 'write') this.#clients.write(request, bytes);
    const { core } = this.#of(name);
    if (canPropose(core)) return this.#step(name, { type: 'propose', bytes });
    if (hasStopped(core)) {
      const why = { name: 'isStopped', who: name, value } as const;
      return { sends: [], facts: [this.#words.refuses(name)], why };
    }
    const sends = [
      { to: `R${core.election.leader}`, message: { type: 'forward', bytes } as const },
    ];
    return { sends, facts: [], why: { name: 'forwards', who: name } };
  }

  /** Like the server, a replica checks for lost writes before it looks at the message. */
  receive(name: string, sender: string, message: LogMessage): Reaction<LogMessage> {
    const { counts } = message;
    if (counts === undefined) return this.#handle(name, sender, message);
    const replica = this.#of(name);
    const loss = lossOf(replica.disk, counts);
    const turnsSuspect = loss !== undefined && !this.#broken.has('suspect');
    const disk = withPeerCount(replica.disk, sender, counts);
    this.#replicas.set(name, {
      ...replica,
      disk: turnsSuspect ? { ...disk, isSuspect: true } : disk,
    });
    if (turnsSuspect) this.#step(name, { type: 'suspect' });
    const reaction = this.#handle(name, sender, message);
    if (loss === undefined) return reaction;
    const parts = { who: name, value: sender, ...loss };
    if (!turnsSuspect) return { ...reaction, why: { name: 'ignoresLoss', ...parts } };
    const facts = [this.#words.turnsSuspect(name, loss.have, loss.need), ...reaction.facts];
    return { ...reaction, facts, why: { name: 'turnsSuspect', ...parts } };
  }

  /** Crashes a replica. Its peers see the connections close, unless crashes are silent. */
  crash(name: string): void {
    this.#start(name, this.#of(name).disk);
    if (this.#setting.areCrashesSilent === true) return;
    for (const peer of this.#replicas.keys()) {
      if (peer !== name) this.#step(peer, { type: 'linkClosed', peer: idOf(name) });
    }
  }

  /** On restart, the state machine replays the chosen commands in the log. */
  restart(name: string): Reaction<LogMessage> {
    const { executed } = this.#of(name);
    const facts = executed.length === 0 ? [] : [this.#words.executes(name, executed.join(' '))];
    return { sends: [], facts, why: { name: 'restarts', who: name } };
  }

  wipe(name: string): void {
    this.#start(name, emptyDisk(this.#membership));
  }

  show(message: LogMessage): string {
    return showMessage(message, this.#showBallot);
  }

  rowsOf(name: string): readonly Omit<Row, 'isNew'>[] {
    const replica = this.#of(name);
    const rows = replicaRows(replica, this.#words, this.#showBallot);
    const { hasClients, hasNewcomer, hasOldDisks } = this.#setting;
    if (hasOldDisks === true) return rows.toSpliced(1, 0, writesRow(replica, this.#words));
    if (hasNewcomer === true) return rows.toSpliced(1, 0, votersRow(replica, this.#words));
    if (hasClients !== true) return rows;
    return rows.toSpliced(-1, 0, readBoundRow(replica, this.#words, this.#broken.has('bound')));
  }

  officeOf(name: string): Office {
    const { core } = this.#of(name);
    const { election, role } = core;
    const standing = standingOf(core);
    if (standing !== undefined) return { role: role.name, timer: 0, standing };
    const left = 1 - election.ticksSinceLeader / election.timeoutTicks;
    return { role: role.name, timer: role.name === 'follower' ? Math.max(0, left) : 0 };
  }

  log(): Scene['log'] {
    return logOf(this.#replicas, this.#votes, this.#showBallot);
  }

  states(): unknown {
    return [...this.#replicas].map(([name, { core }]) => [name, core]);
  }

  values(): ReturnType<Processes<LogMessage>['values']> {
    return { proposed: [], learned: [] };
  }

  #start(name: string, disk: Disk): void {
    const { core, effects } = startCore({
      self: idOf(name),
      membership: disk.membership,
      limits: {
        ...DEFAULT_CORE_LIMITS,
        // Only clients gain from it. Saved links name messages by number, so none may be added.
        announcesNoop: this.#setting.hasClients === true,
        ...this.#setting.limits,
      },
      recovered: recoveredFrom(disk),
      isSuspect: disk.isSuspect,
      seed: idOf(name) + (this.#setting.seed ?? 0),
      firstNonce: 1,
      nowMs: 0,
    });
    this.#replicas.set(name, { core, disk, executed: commandsIn(effects) });
    this.#clients.disconnect(name);
  }

  #of(name: string): Replica {
    const replica = this.#replicas.get(name);
    assert(replica !== undefined, `${name} is a replica`);
    return replica;
  }

  #handle(name: string, sender: string, message: LogMessage): Reaction<LogMessage> {
    const from = idOf(sender);
    if (message.type === 'forward') return this.#proposeFor(name, from, message.bytes);
    if (message.type === 'fetch') return this.#answerFetch(name, sender, message.from);
    if (message.type === 'fetched') {
      return this.#step(name, { type: 'fetched', from, proposals: message.proposals });
    }
    return this.#step(name, { type: 'message', from, message });
  }

  #handleDisk(who: string, verb: 'copy' | 'restore'): Reaction<LogMessage> {
    if (verb === 'copy') this.#copies.set(who, this.#of(who).disk);
    else this.#start(who, this.#copies.get(who) ?? missing('a copy of the disk'));
    const facts = [this.#words.diskWrites(who, this.#of(who).disk.writes)];
    return { sends: [], facts, why: { name: verb === 'copy' ? 'copies' : 'restores', who } };
  }

  #replace(who: string): Reaction<LogMessage> {
    const next = nextMembership(this.#of(who).core.membership) ?? missing('a newcomer');
    const input = changeTo(this.#broken, next);
    const name = input.type === 'stop' ? 'proposesStop' : 'proposesChange';
    return { ...this.#step(who, input), why: { name, who, value: showVoters(next) } };
  }

  #proposeFor(who: string, follower: number, bytes: Uint8Array): Reaction<LogMessage> {
    const nothing = { sends: [], facts: [] };
    if (this.#forwarded.has(bytes)) return { ...nothing, why: { name: 'forwardIsCopy', who } };
    if (!canPropose(this.#of(who).core)) {
      return { ...nothing, why: { name: 'forwardFails', who }, refusal: this.#words.cannotPropose };
    }
    this.#forwarded.add(bytes);
    const awaitedBy = this.#setting.keepsVotes === true ? [] : [follower];
    return this.#step(who, { type: 'propose', bytes, awaitedBy });
  }

  #answerFetch(name: string, to: string, from: Slot): Reaction<LogMessage> {
    const { core, disk } = this.#of(name);
    const proposals = [...disk.proposals.values()]
      .filter(({ slot }) => slot >= from && slot <= core.learner.chosenUpTo)
      .toSorted((a, b) => a.slot - b.slot);
    const sends = [this.#addressed(name, to, { type: 'fetched', proposals })];
    return { sends, facts: [], why: { name: 'logFetches', who: name } };
  }

  /** Steps a replica. Messages to itself, such as its own vote, are delivered immediately. */
  #step(name: string, input: Input): Reaction<LogMessage> {
    const effects: Effect[] = [];
    const before = { ...this.#of(name).core };
    const inputs = [input];
    for (let next = inputs.shift(); next !== undefined; next = inputs.shift()) {
      const { core, disk, executed } = this.#of(name);
      const told = inCurrentEpoch(tellReplica(this.#broken, core, next));
      this.#replicas.set(name, {
        core: told.core,
        disk: this.#broken.has('remember') ? disk : written(disk, told.effects),
        executed: [...executed, ...commandsIn(told.effects)],
      });
      if (this.#setting.keepsVotes === true && hasUnannounced(told.core) && inputs.length === 0)
        inputs.push({ type: 'announce', to: this.actors.map((one) => idOf(one.name)) });
      for (const effect of told.effects) {
        effects.push(effect);
        if (effect.type !== 'send' || effect.to !== core.self) continue;
        inputs.push({ type: 'message', from: core.self, message: effect.message });
      }
    }
    const why =
      whyServer(name, before, input, effects) ??
      whyServing(name, this.#of(name).core, input, effects) ??
      whyReplica(name, input, effects, before.role.name);
    const reaction = this.#react(name, effects, why);
    const hasSteppedDown =
      before.role.name === 'leader' && this.#of(name).core.role.name !== 'leader';
    if (!hasSteppedDown) return reaction;
    return { ...reaction, facts: [this.#words.stepsDown(name), ...reaction.facts] };
  }

  #react(name: string, effects: readonly Effect[], why: Reason): Reaction<LogMessage> {
    const choices: Choice[] = [];
    const facts: string[] = [];
    for (const effect of effects) {
      const fact = this.#fact(name, effect);
      if (fact !== undefined) facts.push(fact);
      const choice = effect.type === 'write' ? this.#count(name, effect.record) : undefined;
      if (choice !== undefined) choices.push(choice);
    }
    const executed = commandsIn(effects).join(' ');
    if (executed !== '') facts.push(this.#words.executes(name, executed));
    const ended = effects.find((effect) => effect.type === 'epochEnded');
    if (ended !== undefined) facts.push(this.#words.newVoters(name, showVoters(ended.membership)));
    if (why.name === 'suspectIsSilent') facts.push(this.#words.staysSilent(name));
    const progress = this.#clients.advance(name, effects, this.#of(name).executed);
    facts.push(...progress.flatMap(({ fact }) => fact ?? []));
    const main = progress.find(({ answer }) => answer?.isStale === true) ?? progress.at(-1);
    const sends = effects.flatMap((effect) => this.#sent(name, effect));
    const rejected = sends
      .map(({ message }) => message)
      .find((message) => message.type === 'rejected');
    return {
      sends,
      facts,
      why: main?.why ?? whyBroken(this.#broken, why),
      answers: progress.flatMap(({ answer }) => answer ?? []),
      chosen: choices.find(({ isSecond }) => isSecond) ?? choices[0],
      learned: executed === '' ? undefined : executed,
      refusal: rejected && this.#refusal(rejected.ballot, rejected.promised),
    };
  }

  #refusal(ballot: Ballot, promised: Ballot): string {
    const { hasLeader, hasPromised } = this.#words;
    return isHigher(promised, ballot) ? hasPromised(this.#showBallot(promised)) : hasLeader;
  }

  #sent(name: string, effect: Effect): readonly Sent[] {
    if (effect.type === 'fetch') {
      return [this.#addressed(name, `R${effect.to}`, { type: 'fetch', from: effect.from })];
    }
    if (effect.type !== 'send' || effect.to === idOf(name)) return [];
    return [this.#addressed(name, `R${effect.to}`, effect.message)];
  }

  #addressed(from: string, to: string, message: LogMessage): Sent {
    if (this.#setting.hasOldDisks !== true) return { to, message };
    return { to, message: { ...message, counts: countsFor(this.#of(from).disk, to) } };
  }

  #fact(name: string, effect: Effect): string | undefined {
    if (effect.type === 'alarm') return `R${effect.from} ${effect.reason}`;
    if (effect.type === 'write') {
      const { record } = effect;
      return record.type === 'promised'
        ? this.#words.record(name, this.#showBallot(record.ballot), undefined)
        : this.#words.acceptedSlot(name, record.slot);
    }
    if (effect.type !== 'roleChanged') return undefined;
    const { leader, round } = effect.ballot;
    if (effect.role === 'candidate') {
      if ((this.#owners.get(round) ?? leader) !== leader) this.#sharesRound = true;
      this.#owners.set(round, leader);
    }
    if (effect.role !== 'leader') return undefined;
    return this.#words.leads(name, this.#showBallot(effect.ballot));
  }

  /** Adds a vote to the simulation's global tally, to detect exactly when its slot is chosen. */
  #count(voter: string, record: LogRecord): Choice | undefined {
    if (record.type !== 'accepted') return undefined;
    const { command, epoch, slot } = record;
    const first = this.#membership;
    const membership = epoch === first.epoch ? first : (nextMembership(first) ?? missing('epoch'));
    if (!isVoter(membership, idOf(voter))) return undefined;
    const quorum = this.#broken.has('majority') ? 1 : membership.quorums.phase2;
    const ballot = `${formatBallot(record.ballot)} of epoch ${epoch}`;
    return this.#votes.add({ voter, ballot, slot, value: plainCommand(command) }, quorum);
  }
}

type Stepped = ReturnType<typeof tellReplica>;

/** Replaces a core whose epoch has ended by that of the next epoch, as the server's loop does. */
function inCurrentEpoch(stepped: Stepped): Stepped {
  if (stepped.core.ended === undefined) return stepped;
  const { core, effects } = startNextEpoch(stepped.core, 0);
  return { core, effects: [...stepped.effects, ...effects] };
}

function hasStopped({ role }: CoreState): boolean {
  return role.name === 'leader' && role.stop !== undefined;
}

function commandsIn(effects: readonly Effect[]): readonly string[] {
  return effects.flatMap((effect) => {
    return effect.type === 'chosen' ? [showCommand(effect.command)] : [];
  });
}
