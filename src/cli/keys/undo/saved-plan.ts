/**
 * Keeps an undo's planned writes in a temporary file, so that memory does not limit their size.
 * Exactly the plan that the user confirmed is applied, even if the history expires meanwhile.
 */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { AtomicLimits } from '../../../client/atomic-limits.ts';
import type { Step } from '../../../client/undo.ts';
import { messageOf } from '../../../runtime/errors.ts';
import { CommandError, EXIT } from '../../../process/exit-status.ts';

export class SavedPlan {
  /** What one batch may hold. */
  readonly limits: AtomicLimits;
  /** The first batch stays in memory, so a small undo needs no disk. */
  #first: readonly Step[] | undefined;
  readonly #lengths: number[] = [];
  #file: number | undefined;

  constructor(limits: AtomicLimits) {
    this.limits = limits;
  }

  get batchCount(): number {
    return this.#first === undefined ? 0 : 1 + this.#lengths.length;
  }

  add(batch: readonly Step[]): void {
    if (this.#first === undefined) return void (this.#first = batch);
    const bytes = Buffer.from(JSON.stringify(batch));
    try {
      this.#file ??= openUnlinked();
      writeFileSync(this.#file, bytes);
    } catch (error) {
      throw new CommandError(
        EXIT.failed,
        `nothing was changed: the plan cannot be saved in ${tmpdir()}: ${messageOf(error)}`,
        ['name another folder in TMPDIR'],
      );
    }
    this.#lengths.push(bytes.length);
  }

  /** The steps that free space come first, so no quota is ever fuller than at the start or the end. */
  *steps(): Iterable<Step> {
    for (const batch of this.#batches()) yield* batch.filter(freesSpace);
    for (const batch of this.#batches()) yield* batch.filter((step) => !freesSpace(step));
  }

  *#batches(): Iterable<readonly Step[]> {
    if (this.#first !== undefined) yield this.#first;
    if (this.#file === undefined) return;
    let offset = 0;
    for (const length of this.#lengths) {
      const bytes = Buffer.alloc(length);
      offset += readSync(this.#file, bytes, 0, length, offset);
      yield JSON.parse(bytes.toString());
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
  }
}

function freesSpace({ before, shrinks = false }: Step): boolean {
  return before === undefined || shrinks;
}

/** Opens an unlinked temporary file, so that its contents disappear when the process exits. */
function openUnlinked(): number {
  const name = path.join(tmpdir(), `synod-undo-${randomUUID()}`);
  const file = openSync(name, 'wx+', 0o600);
  unlinkSync(name);
  return file;
}
