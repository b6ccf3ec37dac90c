/**
 * `synod import --from-etcd` and `--from-consul`. Each pass compares a snapshot of the source with
 * Synod, rejects what cannot be copied, and only then writes the differences. If a change in either
 * store invalidates the pass, the next one continues from what was already written.
 */
import { SynodError } from '../../../client/client.ts';
import { numberIn } from '../../../client/json.ts';
import { type Key, keyFromText, MAX_KEY_BYTES } from '../../../kv/key.ts';
import type { Call } from '../../command-tree.ts';
import { CommandError, EXIT, UsageError } from '../../../process/exit-status.ts';
import { amount, Progress } from '../../progress.ts';
import { failureOf, type Session } from '../../session.ts';
import { ChangeWriter } from './change-writer.ts';
import { CopiedLeases } from './copied-leases.ts';
import { type CopyOptions, sourceOf } from './copy-options.ts';
import { type Comparison, differences, type Finding } from './differences.ts';
import { type CopiedUsers, Outdated, type Source, type SourceView } from './source.ts';
import { Survey } from './survey.ts';
import { targetKeys } from './target-keys.ts';
import { planRaise } from './raised-revision.ts';

const PASSES = 5;

export async function copyKeys({ args, options, session }: Call<CopyOptions>): Promise<number> {
  if (args.length > 0) throw new UsageError('give a FILE or a server to copy from, not both');
  if (session.isCurl) throw new UsageError('--curl shows one request, and a copy needs many');
  const prefix = keyFromText(options.prefix ?? '');
  if (prefix === undefined || prefix.length > MAX_KEY_BYTES) {
    throw new UsageError(`--prefix: must be text of at most ${MAX_KEY_BYTES} bytes`);
  }
  const source = await sourceOf(options, session.timeoutMs);
  const copy = new Copy(session, source, { ...options, prefix });
  try {
    return await copy.run();
  } finally {
    await copy.close();
  }
}

class Copy {
  readonly #session: Session;
  readonly #source: Source;
  /** The command's options, with `prefix` converted to key bytes. */
  readonly #options: CopyOptions & { readonly prefix: Key };
  readonly #leases: CopiedLeases;
  readonly #writer: ChangeWriter;

  constructor(session: Session, source: Source, options: CopyOptions & { readonly prefix: Key }) {
    this.#session = session;
    this.#source = source;
    this.#options = options;
    this.#leases = new CopiedLeases(session, source);
    this.#writer = new ChangeWriter(session);
  }

  /** Resolves with the exit status. */
  async run(): Promise<number> {
    const json = await this.#session.read(({ maintenance }, call) => maintenance.limits(call));
    const limits = {
      keyBytes: numberIn(json, 'keyBytes'),
      valueBytes: numberIn(json, 'valueBytes'),
    };
    for (let pass = 1; ; pass += 1) {
      try {
        return await this.#pass(limits);
      } catch (error) {
        if (!(error instanceof Outdated) || pass === PASSES) throw this.#explained(error);
        this.#writer.drop();
        this.#session.out.note(`${error.message}: comparing again`);
      }
    }
  }

  async close(): Promise<void> {
    await this.#leases.close();
    this.#source.close();
  }

  async #pass(limits: Comparison['limits']): Promise<number> {
    const { dryRun = false, overwrite: overwrites = false, prefix } = this.#options;
    const view = await this.#source.view(prefix);
    const raise = await planRaise(this.#session, view, this.#options);
    const comparison = {
      view,
      leases: this.#leases,
      limits,
      overwrites,
      isRaised: raise !== undefined,
    };
    const compare = () =>
      differences(comparison, targetKeys(this.#session, prefix, limits.keyBytes));
    // Copy leases without keys too, since a client may attach its first key later.
    if (prefix === '') await this.#leases.learn(await this.#source.leases());
    const survey = await this.#survey(view, compare());
    this.#refuseTooLarge(survey);
    if (survey.counts.delete > 0) this.#list('no longer in the source', survey.named('delete'));
    if (!dryRun) {
      await this.#confirmDeletes(survey);
      await raise?.();
      await this.#leases.keepAlive();
      await this.#write(survey.changes ?? compare(), survey);
      await this.#leases.renewAll();
    }
    const users =
      prefix === '' ? await this.#source.copyUsers?.(this.#session, this.#options) : undefined;
    return this.#report(view, survey, users);
  }

  async #survey(view: SourceView, findings: AsyncIterable<Finding>): Promise<Survey> {
    const survey = new Survey();
    const progress = new Progress(this.#session.out, { unit: 'keys compared', total: view.count });
    let compared = 0;
    try {
      for await (const finding of findings) {
        survey.add(finding);
        if (!['own', 'hidden', 'delete'].includes(finding.type)) progress.at((compared += 1));
      }
      return survey;
    } finally {
      progress.end();
    }
  }

  #refuseTooLarge(survey: Survey): void {
    const { tooLarge } = survey.counts;
    if (tooLarge === 0 || this.#options.skipTooLarge === true) return;
    throw new CommandError(EXIT.failed, `too large for Synod: ${keys(tooLarge)}`, [
      ...survey.named('tooLarge'),
      'copy all others:  --skip-too-large',
    ]);
  }

  async #confirmDeletes({ counts }: Survey): Promise<void> {
    if (counts.delete <= 1) return;
    const question = `Delete ${keys(counts.delete)} that an earlier import copied?`;
    await this.#session.confirm(question, this.#options);
  }

  async #write(
    findings: AsyncIterable<Finding> | Iterable<Finding>,
    survey: Survey,
  ): Promise<void> {
    const total = survey.counts.put + survey.counts.delete;
    const progress = new Progress(this.#session.out, { unit: 'keys written', total });
    let written = 0;
    try {
      for await (const finding of findings) {
        if (finding.type !== 'put' && finding.type !== 'delete') continue;
        await this.#writer.add(finding);
        progress.at((written += 1));
      }
      await this.#writer.flush();
      if (written !== total) throw new Outdated('keys changed in Synod during the copy');
    } finally {
      progress.end();
    }
  }

  #report(
    { ifHidden, isPartial = false, moment, notes, origin }: SourceView,
    survey: Survey,
    users: CopiedUsers | undefined,
  ): number {
    const { isJson, out } = this.#session;
    const { dryRun = false } = this.#options;
    const { conflict: conflicts, hidden, own, tooLarge: skipped, unchanged } = survey.counts;
    const { put: written, delete: deleted } = dryRun ? survey.counts : this.#writer.done;
    const leases = this.#leases.count;
    for (const note of notes) out.note(note);
    if (own > 0) out.note(`only in Synod, and left alone: ${keys(own)}`);
    if (hidden > 0) {
      const hint = 'name a token that may read all keys:  --from-token-file FILE';
      this.#list('kept, because the source may be hiding them', [
        ...survey.named('hidden'),
        hint,
        ...(ifHidden === undefined ? [] : [ifHidden]),
      ]);
    }
    if (skipped > 0) this.#list('too large, and left out', survey.named('tooLarge'));
    if (conflicts > 0) {
      const what =
        'not copied, because Synod has another value that is not a copy from this source';
      this.#list(what, [...survey.named('conflict'), 'replace them:  --overwrite']);
    }
    const disputed = users?.conflicts ?? [];
    if (disputed.length > 0) {
      this.#list('not copied, because Synod grants them what the source does not', [
        ...disputed,
        'replace them:  --overwrite',
      ]);
    }
    const counts = {
      written,
      deleted,
      unchanged,
      own,
      hidden,
      conflicts,
      skipped,
      leases,
      access: users,
    };
    if (isJson) out.json({ source: origin, moment, dryRun, ...counts });
    else {
      out.fields(
        amount(written, dryRun ? 'to write' : 'written'),
        amount(deleted, dryRun ? 'to delete' : 'deleted'),
        amount(unchanged, 'unchanged'),
        amount(leases, leases === 1 ? 'lease' : 'leases'),
        ...(users === undefined
          ? []
          : [
              amount(users.users, users.users === 1 ? 'user' : 'users'),
              amount(users.roles, users.roles === 1 ? 'role' : 'roles'),
            ]),
        `as of ${moment}`,
      );
    }
    return isPartial || hidden + conflicts + disputed.length > 0 ? EXIT.conditionFailed : EXIT.done;
  }

  #list(title: string, lines: readonly string[]): void {
    this.#session.out.note([`${title}:`, ...lines].join('\n  '));
  }

  /** Adds a hint to the error that says how many keys were changed before the failure. */
  #explained(error: unknown): unknown {
    const failure = commandErrorOf(error);
    if (!(failure instanceof CommandError) || failure.status === EXIT.unknown) return failure;
    const changed = this.#writer.done.put + this.#writer.done.delete;
    const hint =
      changed === 0
        ? 'no key was changed'
        : `changed so far: ${keys(changed)}; repeat the command to continue`;
    return new CommandError(failure.status, failure.message, [...failure.hints, hint], failure);
  }
}

function commandErrorOf(error: unknown): unknown {
  if (error instanceof SynodError) return failureOf(error, 'the copy stopped');
  if (!(error instanceof Outdated)) return error;
  return new CommandError(EXIT.notDone, `gave up after ${PASSES} rounds: ${error.message}`, [
    'stop the clients that write to Synod, or copy a part at a time:  --prefix P',
  ]);
}

function keys(count: number): string {
  return amount(count, count === 1 ? 'key' : 'keys');
}
