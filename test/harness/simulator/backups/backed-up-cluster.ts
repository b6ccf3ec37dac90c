/** Simulated replicas with a client. All of them can be rolled back, lost or restored at once. */
import type { Operation } from '../../../../src/kv/operation.ts';
import { FIRST_LEVEL, levelPart, NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import { majorities } from '../../../../src/paxos/membership.ts';
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import type { StepWatcher } from '../../../../src/replica/ports.ts';
import { fillDirectory } from '../../../../src/storage/directory/new-cluster.ts';
import { fillState } from '../../../../src/storage/directory/new-state.ts';
import { withBackup } from '../../../../src/recovery/backup-streams.ts';
import { MemoryDatabase } from '../../memory-storage/memory-database.ts';
import { Choices } from '../choices.ts';
import { UNEVENTFUL } from '../directed/directed-worlds.ts';
import { BlindGhost } from '../ghost/blind-ghost.ts';
import { SimulatedNetwork } from '../network/simulated-network.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import type { Plan } from '../plan/plan.ts';
import { Probes } from '../probes/probes.ts';
import type { Random, RandomStreams } from '../random.ts';
import { idsOf } from '../replica/replica-status.ts';
import { memberOf, SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import type { Trace } from '../trace/trace.ts';
import { streamOf } from './destination.ts';
import { History } from './history.ts';

/** What a right wall clock shows when a world begins. */
export const EPOCH_MS = Date.UTC(2030, 0, 1);
const KEYS = 12;
/** That of the tokens whose names begin with `short`. The others never expire. */
export const SHORT_TTL_MS = 3_600_000;

export class BackedUpCluster {
  readonly replicas: readonly SimulatedReplica[];
  readonly network: SimulatedNetwork;
  history = new History();
  readonly histories = [this.history];
  /** When each put began and was acknowledged, in true time, by its value. */
  readonly calls = new Map<string, { readonly beganMs: number; ackedMs: number }>();
  /** How far each replica's wall clock is off. */
  readonly skewsMs = new Map<number, number>();
  /** If so, a replica's wall clock is wrong only while it does not lead. */
  readonly areLeadersRight: boolean;
  isIdle = false;
  readonly #time: VirtualTime;
  readonly #random: Random;

  constructor(streams: RandomStreams, time: VirtualTime, trace: Trace) {
    this.#time = time;
    this.#random = streams.of('cluster');
    this.areLeadersRight = this.#random.chance(0.6);
    const plan = planOf(streams.of('plan'));
    const ghost = new BlindGhost();
    ghost.watcherOf = () => this.#watcher;
    const shared = {
      plan,
      streams,
      time,
      trace,
      ghost,
      probes: new Probes(),
      choices: new Choices(),
    };
    const network = new SimulatedNetwork({ ...shared, watch: ghost });
    const members = Array.from({ length: plan.replicas }, (_, at) => memberOf(at + 1));
    this.network = network;
    this.replicas = members.map(
      ({ id }) => new SimulatedReplica({ ...shared, id, members, network }),
    );
    for (const replica of this.replicas) {
      if (this.areLeadersRight)
        this.skewsMs.set(replica.id, this.#random.pick([0, 20_000, -20_000]));
      replica.clock.wallMs = () => {
        const isRight = this.areLeadersRight && replica.host?.replica?.core.role.name === 'leader';
        return (
          EPOCH_MS + Math.floor(time.nowMs()) + (isRight ? 0 : (this.skewsMs.get(replica.id) ?? 0))
        );
      };
      replica.start();
    }
    this.#keepWriting();
    const ofTokens = streams.of('tokens');
    if (!ofTokens.chance(0.75)) this.#keepChangingTokens(ofTokens, []);
  }

  cutOff(id: number | undefined): void {
    const others = idsOf(this.replicas).filter((other) => other !== id);
    this.network.cut(
      id === undefined
        ? []
        : others.flatMap((other) => [[id, other] as const, [other, id] as const]),
    );
  }

  /** Copies all disks at one moment, if all are open. Returns a function that puts them back. */
  copyDisks(): (() => void) | undefined {
    const [copies, history] = [this.replicas.map((one) => one.copyDisk()), this.history.copy()];
    if (copies.includes(undefined) || history.clusterId === '') return undefined;
    return () => {
      for (const [at, copy] of copies.entries())
        if (copy) this.replicas[at]?.rollBackDisk(copy, true);
      this.#begin(history.copy());
    };
  }

  comeBackEmpty(): void {
    for (const replica of this.replicas) replica.loseDisk();
    this.#begin(new History());
  }

  /** Replaces the cluster by one that starts from this backup, as `synod init --restore` does. */
  async restore(backup: Buffer, items: ReadonlyMap<string, string>): Promise<void> {
    for (const replica of this.replicas) replica.loseDisk();
    const membership = {
      clusterId: this.#random.integer(48).toString(16).padStart(32, '0'),
      epoch: this.histories.length + 1,
      members: this.replicas.map(({ directory: { incarnation }, id }) => ({
        incarnation,
        role: 'voter' as const,
        ...memberOf(id),
      })),
      quorums: majorities(this.replicas.length),
      ...levelPart(NEWEST_LEVEL),
    };
    let start;
    for (const { directory, disk } of this.replicas) {
      const state = new MemoryDatabase();
      const nowMs = EPOCH_MS + Math.floor(this.#time.nowMs());
      const made = await fillDirectory(
        Object.assign(directory, { state }),
        membership,
        { nowMs, sourceLevel: FIRST_LEVEL },
        (database, identity) =>
          withBackup(streamOf(backup), ({ content }) => fillState(database, identity, content)),
      );
      disk.rollBack(
        { ...disk.copy(), state: state.durableCopy(), files: state.files.durableCopy() },
        undefined,
      );
      start = { slot: made.appliedUpTo, revision: made.revision, items };
    }
    this.#begin(new History(start));
  }

  #begin(history: History): void {
    this.history = history;
    this.histories.push(history);
    // The machines stay down until the last messages of the old history are gone.
    for (const replica of this.replicas) replica.staysDown = true;
    this.#time.after(150, () => {
      if (this.history !== history) return;
      for (const replica of this.replicas) {
        replica.staysDown = false;
        replica.start();
      }
    });
  }

  get #watcher(): StepWatcher {
    const note: StepWatcher['started'] = (core, effects) => {
      const { history } = this;
      history.clusterId = core.membership.clusterId;
      for (const effect of effects) {
        if (effect.type === 'chosen' && effect.slot === history.lastSlot + 1)
          history.add({ command: effect.command, atMs: this.#time.nowMs() });
      }
    };
    return {
      started: note,
      before: () => undefined,
      after: (core, _, effects) => note(core, effects),
    };
  }

  #keepWriting(): void {
    const random = this.#random;
    this.#time.after(random.between(1, 300), () => this.#keepWriting());
    for (let left = this.isIdle ? 0 : random.pick([1, 1, 3]); left > 0; left -= 1) {
      const text = `${this.calls.size}`;
      const [key, value] = [`k${random.between(1, KEYS)}`, new TextEncoder().encode(text)];
      this.#write(text, { type: 'put', key, value, contentType: 'a/b', prev: false }, random);
    }
  }

  /** Adds tokens, and tries once to remove each. Access control stays off. */
  #keepChangingTokens(random: Random, names: string[]): void {
    this.#time.after(random.between(1, 800), () => this.#keepChangingTokens(random, names));
    if (this.isIdle) return;
    const old = random.chance(0.4) ? names.shift() : undefined;
    if (old !== undefined)
      return this.#write(`-${old}`, { type: 'tokenDelete', name: old }, random);
    const ttlMs = random.chance(0.5) ? SHORT_TTL_MS : undefined;
    const name = `${ttlMs === undefined ? 'long' : 'short'}${this.calls.size}`;
    const hash = `${this.calls.size}`.padStart(64, 'a');
    names.push(name);
    this.#write(`+${name}`, { type: 'tokenCreate', name, hash, ttlMs, rules: [] }, random);
  }

  #write(text: string, operation: Operation, random: Random): void {
    const call = { beganMs: this.#time.nowMs(), ackedMs: Infinity };
    this.calls.set(text, call);
    random.pick(this.replicas).host?.write(operation, { deadlineMs: 1_000 }, ({ type }) => {
      if (type === 'applied') call.ackedMs = this.#time.nowMs();
    });
  }
}

function planOf(random: Random): Plan {
  const { logMargins } = DEFAULT_REPLICA_LIMITS;
  const shortLog = { trimMs: 200, logMargins: { ...logMargins, slots: 12, chainBytes: 0 } };
  return {
    ...drawPlan(random, { replicas: 3 }),
    ...UNEVENTFUL,
    backups: true,
    replicas: random.pick([1, 3]),
    limits: { ...DEFAULT_REPLICA_LIMITS, tickMs: 25, ...(random.chance(0.3) ? shortLog : {}) },
    loss: 0,
    duplication: 0,
    slowness: 0,
    networkMs: random.pick([1, 30]),
    diskMs: 2,
    diskSlowness: 0,
    framed: false,
    lostType: '',
    unevenLinks: false,
    unevenDisks: false,
    pullRefusal: 0,
  };
}
