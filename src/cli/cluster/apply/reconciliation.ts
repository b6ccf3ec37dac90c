/**
 * Takes a cluster to a declared list of members. Each pass reads the members linearizably, plans
 * all remaining steps, and sends only the first. So an election, an unknown outcome or an
 * interrupted run needs no recovery: the next pass sees what has happened.
 */
import { pause } from '../../../client/cutoff.ts';
import { SynodError } from '../../../client/errors.ts';
import type { ClusterStatus } from '../../../client/routes/cluster.ts';
import { hasCode, type Notice, notice, warningFields } from '../../../notices/notice.ts';
import { CommandError, EXIT } from '../../../process/exit-status.ts';
import { roundedDuration } from '../../durations.ts';
import type { DeclaredMember } from './declared-members.ts';
import {
  type Cluster,
  describeStep,
  isAt,
  memberIn,
  sendStep,
  type Step,
  stepsTo,
} from './steps.ts';

export interface ReconcileOptions {
  /** How long to keep trying, in all. */
  readonly waitMs: number;
  readonly dryRun?: boolean | undefined;
  /** Goes with each step into the audit log. */
  readonly note?: string | undefined;
  /** Gets a line for each finished step, each warning and each new reason to wait. */
  readonly log: (line: string) => void;
  /** Called before any change of a plan that removes members. It throws to decline. */
  readonly confirm?: (removed: readonly number[]) => Promise<void>;
  /** Connects to a remaining member, in case the caller's endpoints have all been removed. */
  readonly connect?: (clientUrl: string) => Cluster;
}

export interface Reconciled {
  /** Whether the cluster was changed or, after a dry run, would be. */
  readonly changed: boolean;
  readonly dryRun: boolean;
  readonly steps: readonly Step[];
  readonly warnings: readonly string[];
  readonly warningCodes: readonly Notice[];
}

/** Resolves once the cluster is as declared, or after a dry run. Throws in every other case. */
export function applyMembers(
  cluster: Cluster,
  declared: readonly DeclaredMember[],
  options: ReconcileOptions,
): Promise<Reconciled> {
  return new Reconciliation(cluster, declared, options).run();
}

const POLL_MS = 250;
/** Most waits are an election that ends sooner than this, and are not worth a line. */
const QUIET_MS = 1_000;
/** What the leader says of a replica that may still be starting. */
const SILENT = ['member_silent', 'cluster_would_stop'] as const;
/** A warning about the quorums, which is outdated after the next step or promotion. */
const FRAGILE = ['no_spare_for_writes', 'no_spare_for_elections'] as const;

/** Ends a pass that cannot go on yet. The message says why. */
class NotYet extends Error {}

class Reconciliation {
  readonly #given: Cluster;
  readonly #declared: readonly DeclaredMember[];
  readonly #options: ReconcileOptions;
  readonly #done: Step[] = [];
  readonly #warnings = new Map<string, Notice>();
  /** Steps with an unknown outcome, by their description. */
  readonly #unknown = new Map<string, Step>();
  /** The descriptions of the steps that have passed their dry run or their confirmation. */
  readonly #checked = new Set<string>();
  #cluster: Cluster;
  #first: ClusterStatus | undefined;
  #latest: ClusterStatus | undefined;
  #failovers = 0;
  #untilMs: number;

  constructor(cluster: Cluster, declared: readonly DeclaredMember[], options: ReconcileOptions) {
    this.#given = cluster;
    this.#cluster = cluster;
    this.#declared = declared;
    this.#options = options;
    this.#untilMs = performance.now() + options.waitMs;
  }

  async run(): Promise<Reconciled> {
    const { dryRun = false, log } = this.#options;
    let progressAtMs = performance.now();
    let logged = '';
    for (;;) {
      try {
        const steps = await this.#pass();
        if (steps !== undefined) {
          return {
            changed: steps.length > 0,
            dryRun,
            steps,
            ...warningFields([...this.#warnings.values()]),
          };
        }
        progressAtMs = performance.now();
      } catch (error) {
        if (!isTemporary(error)) throw error;
        if (performance.now() >= this.#untilMs) throw this.#timeout(error.message);
        if (error.message !== logged && performance.now() - progressAtMs >= QUIET_MS) {
          logged = error.message;
          log(`waiting: ${logged}`);
        }
        await pause(POLL_MS);
      }
    }
  }

  /** Takes one step. If there is none to take, returns the steps for the result. */
  async #pass(): Promise<readonly Step[] | undefined> {
    const view = await this.#look();
    const steps = stepsTo(this.#declared, view);
    const open = new Set(steps.map(describeStep));
    for (const [text, step] of this.#unknown) if (!open.has(text)) this.#finish(step);
    await this.#checkPlan(steps, view);
    const [next] = steps;
    for (const { id } of this.#declared) {
      const obstacle = this.#obstacle(id, view);
      if (obstacle === undefined) continue;
      if (!this.#options.dryRun && this.#waitsFor(id, next, view)) throw new NotYet(obstacle);
      const isLast = this.#options.dryRun === true || next === undefined;
      const { disk, reachable } = memberIn(view, id) ?? {};
      if (!isLast) continue;
      if (reachable === false) this.#warn(notice('member_down', { replica: id }));
      else if (disk === 'full') this.#warn(notice('member_disk_full', { replica: id }, obstacle));
    }
    if (this.#options.dryRun) return steps;
    if (next === undefined) return this.#done;
    // Two runs with different lists could undo each other's steps forever.
    const isRepeated = this.#done.some((step) => describeStep(step) === describeStep(next));
    if (isRepeated && performance.now() >= this.#untilMs) {
      throw new NotYet(`something else keeps undoing the step "${describeStep(next)}"`);
    }
    await this.#take(next, steps.length === 1 && next.type !== 'add');
    return undefined;
  }

  async #look(): Promise<ClusterStatus> {
    try {
      const view = await this.#cluster.status({ linearizable: true });
      this.#first ??= view;
      if (view.clusterId !== this.#first.clusterId) {
        throw new CommandError(EXIT.failed, 'the endpoints belong to different clusters', [
          'name the replicas of one cluster:  --endpoints URL',
        ]);
      }
      this.#latest = view;
      return view;
    } catch (error) {
      if (isTemporary(error)) this.#failOver();
      throw error;
    }
  }

  /** Tries only URLs that both the caller and the cluster name, since they receive the token. */
  #failOver(): void {
    if (![...this.#done, ...this.#unknown.values()].some(({ type }) => type === 'remove')) return;
    const staying = this.#declared.filter((one) =>
      this.#latest?.members.some((member) => member.reachable && isAt(member, one)),
    );
    const next = staying[this.#failovers % (staying.length + 1)];
    this.#failovers += 1;
    this.#cluster = (next && this.#options.connect?.(next.clientUrl)) ?? this.#given;
  }

  /** Checks all steps before the first one, so that a wrong list changes nothing. */
  async #checkPlan(steps: readonly Step[], view: ClusterStatus): Promise<void> {
    const unchecked = steps.filter((step) => !this.#checked.has(describeStep(step)));
    const silent: Notice[] = [];
    for (const step of unchecked) silent.push(...(await this.#tryOut(step, view)));
    if (this.#options.dryRun) return silent.forEach((warning) => this.#warn(warning));
    if (silent[0] !== undefined) throw new NotYet(silent[0].text);
    const removed = unchecked.filter(({ type }) => type === 'remove').map(({ id }) => id);
    const askedAtMs = performance.now();
    if (removed.length > 0) await this.#options.confirm?.(removed);
    this.#untilMs += performance.now() - askedAtMs;
    for (const step of unchecked) this.#checked.add(describeStep(step));
    // The user may have taken long to answer.
    if (removed.length > 0) await this.#expectUnchanged(view);
  }

  /** Sends a step as a dry run. Returns the leader's complaints about silent replicas. */
  async #tryOut(step: Step, view: ClusterStatus): Promise<readonly Notice[]> {
    // Whether these are possible depends on the steps before them.
    if (step.type === 'promote' || step.type === 'lead' || step.type === 'remove') return [];
    // The priority and the lease of a future member are tried on a present one.
    const id = step.type === 'add' || memberIn(view, step.id) ? step.id : view.replica;
    try {
      const report = await sendStep(this.#cluster, { ...step, id }, { dryRun: true });
      return (report.warningCodes ?? []).filter((warning) => hasCode(warning, ...SILENT));
    } catch (error) {
      if (!(error instanceof SynodError) || error.code !== 'membership_refused') throw error;
      const reason = error.reasonCode;
      if (reason !== undefined && hasCode(reason, ...SILENT)) return [reason];
      await this.#expectUnchanged(view);
      throw new CommandError(EXIT.failed, `cannot ${describeStep(step)}: ${error.detail}`, [
        'check that the list is meant for this cluster:  synod members',
        'an address must be free before another member takes it, so that needs two runs',
      ]);
    }
  }

  async #expectUnchanged({ epoch, leader }: ClusterStatus): Promise<void> {
    const now = await this.#look();
    if (now.epoch !== epoch || now.leader !== leader) throw new NotYet('the cluster is changing');
  }

  /** Why the cluster cannot rely on this member yet. */
  #obstacle(id: number, view: ClusterStatus): string | undefined {
    const member = memberIn(view, id);
    if (member === undefined) return undefined;
    if (!member.reachable) return notice('member_down', { replica: id }).text;
    if (member.role === 'suspect') return `replica ${id} may have forgotten votes, and must rejoin`;
    if (member.disk === 'full') return `the disk of replica ${id} is full; free some space`;
    const isBehind = member.appliedUpTo < (this.#first?.chosenUpTo ?? 0);
    return isBehind || member.role === 'joining' ? `replica ${id} is catching up` : undefined;
  }

  /** Whether the next step, or the end of the run, needs this member to be well. */
  #waitsFor(id: number, next: Step | undefined, view: ClusterStatus): boolean {
    const role = memberIn(view, id)?.role;
    if (next === undefined) {
      const isNew = this.#done.some((step) => step.type === 'add' && step.id === id);
      return isNew || role === 'joining' || role === 'suspect';
    }
    if (next.type === 'lead' || next.type === 'remove') {
      // A live voter leaves only when all remaining voters can stand in for it.
      const other = memberIn(view, next.id);
      const isLiveVoter = next.type === 'lead' || (other?.reachable && other.role === 'voter');
      return isLiveVoter ? role !== 'nonVoting' : role === 'joining';
    }
    const getsLease = next.type === 'readLease' && next.readLeaseMs > 0;
    return next.id === id && (next.type === 'promote' || getsLease);
  }

  async #take(step: Step, isLast: boolean): Promise<void> {
    if (this.#latest?.leader === null) throw new NotYet('no replica leads');
    try {
      const report = await sendStep(this.#cluster, step, { note: this.#options.note });
      this.#finish(step);
      // A transfer can only warn of the priority of the member that leaves next.
      if (step.type === 'lead') return;
      for (const warning of report.warningCodes ?? [])
        if (isLast || !hasCode(warning, ...FRAGILE)) this.#warn(warning);
    } catch (error) {
      const isUnknown = error instanceof SynodError && error.outcome !== 'not_applied';
      if (isUnknown) this.#unknown.set(describeStep(step), step);
      throw error;
    }
  }

  #finish(step: Step): void {
    this.#unknown.delete(describeStep(step));
    this.#done.push(step);
    this.#options.log(`done: ${describeStep(step)}`);
  }

  #warn(warning: Notice): void {
    if (!this.#warnings.has(warning.text)) this.#options.log(`Warning: ${warning.text}`);
    this.#warnings.set(warning.text, warning);
  }

  #timeout(reason: string): CommandError {
    const time = roundedDuration(`${Math.round(this.#options.waitMs)}ms`);
    const isUntouched = this.#done.length + this.#unknown.size === 0;
    return new CommandError(
      isUntouched ? EXIT.notDone : EXIT.failed,
      `gave up on the declared members after ${time}: ${reason}`,
      [isUntouched ? 'nothing was changed; it is safe to repeat this' : 'repeat this to continue'],
    );
  }
}

/** A checked step is refused (409) while a member lags, or if another change came first. */
function isTemporary(error: unknown): error is Error {
  if (!(error instanceof SynodError)) return error instanceof NotYet;
  const { retryable, status = 0 } = error;
  return retryable || status === 409 || status >= 500;
}
