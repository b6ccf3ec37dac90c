/**
 * The loop of one replica over a real log. The test decides when turns run and the disk answers.
 */
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import type { Proposal, Slot } from '../../src/paxos/command.ts';
import { startCore } from '../../src/paxos/core.ts';
import { NOTHING_RECOVERED } from '../../src/paxos/core-state.ts';
import { DEFAULT_CORE_LIMITS } from '../../src/paxos/core-limits.ts';
import type { Input } from '../../src/paxos/effects.ts';
import { DiskWaits } from '../../src/replica/capacity/disk-stalls.ts';
import { Loop } from '../../src/replica/loop.ts';
import { StepWatchers } from '../../src/replica/traces/step-watchers.ts';
import { type ChosenReads, serveChosen } from '../../src/replica/log/serve-chosen.ts';
import type { AcceptorLog } from '../../src/storage/log/acceptor-log.ts';
import { openAcceptorLog } from '../../src/storage/log/log-recovery.ts';
import { MemoryDatabase } from '../harness/memory-storage/memory-database.ts';
import type { PeerMessage } from '../../src/transport/messages/messages.ts';
import type { ChosenResponse } from '../../src/transport/network.ts';
import { Cores } from '../paxos/cores.ts';

const EPOCH = 1;
const SELF = 3;

export class LoopBench {
  onEventsEnd = (): void => undefined;
  onTurnEnd = (): void => undefined;
  onFlush = (): void => undefined;
  readonly #chosenReads: ChosenReads = new Map();
  readonly loop: Loop;
  readonly diskWaits = new DiskWaits();
  readonly log: AcceptorLog;
  readonly sent: { readonly to: ReplicaId; readonly message: PeerMessage }[] = [];
  readonly #diskWork: (() => void)[] = [];
  readonly snapshots: { readonly from: number; readonly above: number }[] = [];
  readonly damaged: Slot[] = [];
  readonly database: MemoryDatabase;
  readonly #turns: (() => void)[] = [];

  constructor() {
    const { membership } = new Cores({ replicas: 3 });
    const database = new MemoryDatabase({ schedule: (end) => this.#diskWork.push(end) });
    const { clusterId } = membership;
    const identity = {
      clusterId,
      replicaId: SELF,
      incarnation: '3'.padStart(32, '0'),
      epoch: EPOCH,
    };
    this.database = database;
    let opened: AcceptorLog | undefined;
    openAcceptorLog(database, identity, 0, (_error, log) => {
      opened = log;
    });
    this.endDiskWork();
    if (opened === undefined) throw new Error('the log did not open');
    this.log = opened;
    const { core } = startCore({
      self: SELF,
      membership,
      limits: DEFAULT_CORE_LIMITS,
      recovered: NOTHING_RECOVERED,
      seed: 1,
      firstNonce: 1,
      nowMs: 0,
    });
    this.loop = new Loop({
      forks: { learnable: (proposals) => proposals },
      core,
      log: this.log,
      network: {
        send: (to, message) => {
          this.sent.push({ to, message });
          return true;
        },
        flush: () => this.onFlush(),
        fetchChosen: () => undefined,
        fetchSnapshot: () => undefined,
        probe: () => undefined,
        sendMembershipRequest: () => undefined,
        isLinked: () => true,
      },
      clock: { nowMs: () => 0 },
      scheduler: { defer: (run) => this.#turns.push(run), every: () => () => undefined },
      stepWatchers: new StepWatchers(),
      catchUpBytes: 1_000,
      fetchSnapshot: (from, above) => this.snapshots.push({ from, above }),
      handlers: {
        onChosen: (slot) => this.loop.input({ type: 'applied', upTo: slot }),
        onRole: () => undefined,
        onReadIndexed: () => undefined,
        onReadRefused: () => undefined,
        onEpochEnded: () => undefined,
        onStop: () => undefined,
        onAlarm: () => undefined,
        onEventsEnd: () => this.onEventsEnd(),
        onTurnEnd: () => this.onTurnEnd(),
        onWriteFailed: () => undefined,
        onFatal: (error) => {
          throw error;
        },
      },
    });
  }

  input(input: Input): void {
    this.loop.post(() => this.loop.input(input));
    for (let turn = this.#turns.shift(); turn !== undefined; turn = this.#turns.shift()) turn();
  }

  /** Runs the next turn. Returns whether there was one. */
  turn(): boolean {
    const turn = this.#turns.shift();
    turn?.();
    return turn !== undefined;
  }

  endDiskWork(): void {
    for (let end = this.#diskWork.shift(); end !== undefined; end = this.#diskWork.shift()) end();
  }

  /**
   * Asks for slots from 1 on. The returned function gives `undefined` until the disk has answered.
   */
  serve(epoch = EPOCH): () => readonly Proposal[] | undefined {
    const answered = this.answer(epoch);
    return () => {
      const answer = answered();
      return answer?.type === 'chosenSlots' ? answer.proposals : undefined;
    };
  }

  answer(epoch = EPOCH): () => ChosenResponse | undefined {
    let answered: ChosenResponse | undefined;
    const trimmer = { cutDamaged: (slot: Slot): void => void this.damaged.push(slot) };
    const parts = { loop: this.loop, log: this.log, diskWaits: this.diskWaits, trimmer, nowMs: 0 };
    serveChosen(
      { ...parts, reads: this.#chosenReads },
      { epoch, from: 1, maxBytes: 1_000 },
      (answer) => {
        answered = answer;
      },
    );
    return () => answered;
  }
}
