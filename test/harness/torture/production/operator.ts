/** Sets a production cluster up, maintains it under faults, and at last restores it. */
import assert from 'node:assert/strict';
import type { Child } from '../../../../src/dev/processes/child.ts';
import { pauseUnless } from '../pauses.ts';
import { messageOf } from '../../../../src/runtime/errors.ts';
import { checkOccurrence } from '../journal.ts';
import type { RunContext } from '../run-context.ts';
import type { Check } from '../run-record.ts';
import { restoreAndCompare, startArchiver, untilStill } from './archive.ts';
import { checkMembers, checkQuotas, setFeatures } from './features.ts';
import { checkGrowth, GROWTH_MINUTES, type Usage } from './growth.ts';
import { renewCertificates, replaceVolume } from './maintenance.ts';
import { eventually } from './patience.ts';
import { type Site, SURVIVOR } from './site.ts';
import { addTokens, isEverywhere, renewTokens } from './tokens.ts';
import { sampleUsage } from './usage.ts';

const CHORES = ['renew tokens', 'renew certificates', 'replace a volume'] as const;
type Chore = (typeof CHORES)[number];
/** The shortest time for one round of all chores. */
const ROUND_MS = 120_000;

export class Operator {
  readonly #run: RunContext;
  readonly #site: Site;
  readonly #done: Chore[] = [];
  /** Secrets that worked at the start, and must have expired by the end. */
  #firstSecrets: readonly string[] = [];
  #archiver: Child | undefined;
  #usage: readonly Usage[] = [];

  constructor(run: RunContext, site: Site) {
    this.#run = run;
    this.#site = site;
  }

  async setUp(): Promise<void> {
    this.#firstSecrets = [await addTokens(this.#site), this.#site.appToken];
    await setFeatures(this.#site);
    this.#archiver = await startArchiver(this.#site);
  }

  /** A chore that fails ends the run early, with a finding in the journal. */
  async work(isOver: () => boolean): Promise<void> {
    assert(this.#archiver);
    const site = this.#site;
    const sampling = sampleUsage(site, this.#archiver, isOver);
    const replaceable = site.replicas.filter(({ id }) => id !== SURVIVOR);
    while (!isOver()) {
      for (const replica of replaceable) {
        const round = pauseUnless(isOver, ROUND_MS);
        await this.#underFault('renew tokens', () => renewTokens(site), isOver);
        await this.#underFault('renew certificates', () => renewCertificates(site), isOver);
        await this.#underFault('replace a volume', () => replaceVolume(site, replica), isOver);
        await round;
      }
    }
    this.#usage = await sampling;
  }

  /** Call it when the clients have ended. Afterwards the replicas are those of a new cluster. */
  async conclude(): Promise<readonly Check[]> {
    const [site, archiver] = [this.#site, this.#archiver];
    assert(archiver);
    const isLong = this.#run.plan.minutes >= GROWTH_MINUTES;
    await untilStill(site);
    return [
      await checked('every fault and chore happened', () => this.#count()),
      await checked('tokens expire', () => this.#checkExpiry()),
      await checked('members are as the operator set them', () => checkMembers(site)),
      await checked('quotas count their keys', () => checkQuotas(site)),
      await checked('the restored cluster equals the old one', () =>
        restoreAndCompare(site, archiver),
      ),
      ...checkGrowth(this.#usage, isLong ? [`replica-${SURVIVOR}`, 'archiver'] : []),
    ];
  }

  /** Begins the chore as soon as a fault is active. */
  async #underFault(chore: Chore, work: () => Promise<void>, isOver: () => boolean): Promise<void> {
    const { journal } = this.#run;
    await pauseUnless(() => isOver() || journal.now.length > 0, Infinity);
    if (isOver()) return;
    const reporter = journal.reporterFor('operator');
    const end = reporter.begin(chore, []);
    try {
      await work();
      this.#done.push(chore);
      end();
    } catch (error) {
      reporter.expect(chore, messageOf(error));
      end(`${chore}: ${messageOf(error)}`);
      this.#run.isOver = true;
    }
  }

  #count(): string {
    const { journal, plan } = this.#run;
    const missing = [
      ...CHORES.filter((chore) => !this.#done.includes(chore)),
      ...checkOccurrence(plan.faults, journal.marks).map(({ name }) => name.split(':')[0]),
    ];
    assert(missing.length === 0, `these never happened: ${missing.join(', ')}`);
    const timesOf = (chore: Chore) => this.#done.filter((done) => done === chore).length;
    return CHORES.map((chore) => `${chore} ${timesOf(chore)}`).join(', ');
  }

  async #checkExpiry(): Promise<string> {
    assert(!this.#firstSecrets.includes(this.#site.appToken), 'no secret was replaced');
    for (const secret of this.#firstSecrets) {
      await eventually('refusal of an old secret', () =>
        isEverywhere('refused', this.#site, secret),
      );
    }
    return 'all replicas refuse a token that was not renewed, and a secret that was replaced';
  }
}

/** `check` returns its figures, or throws. */
async function checked(name: string, check: () => string | Promise<string>): Promise<Check> {
  try {
    return { name, result: 'passed', text: await check(), findings: [] };
  } catch (error) {
    const text = messageOf(error);
    return { name, result: 'failed', text: text.split('\n')[0] ?? '', findings: [{ text }] };
  }
}
