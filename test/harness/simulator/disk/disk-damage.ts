/**
 * What the world has done to a replica's disk. Only the world knows whether a log has lost votes.
 */
export class DiskDamage {
  #isAtRisk = false;
  #isDamaged = false;
  /** Only its state is gone, which the replica fetches again. */
  #lostState = false;

  /** A fault may have damaged the disk, or has. */
  get isAtRisk(): boolean {
    return this.#isAtRisk;
  }

  /** Its log may have lost votes, or it cannot work until it has fetched its state again. */
  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  markAtRisk(): void {
    this.#isAtRisk = true;
  }

  markDamaged(): void {
    this.#isAtRisk = true;
    this.#isDamaged = true;
  }

  /** A replica fetches a damaged state again, but a damaged log may have lost votes. */
  damaged(what: 'log' | 'state'): void {
    if (what === 'log') this.markDamaged();
    else this.markAtRisk();
  }

  losesState(): void {
    this.markDamaged();
    this.#lostState = true;
  }

  /** The state is complete again. */
  hasState(isSuspect: boolean): void {
    if (!this.#lostState) return;
    this.#lostState = false;
    this.#isDamaged = isSuspect;
  }

  /** The disk is empty, and its incarnation has promised nothing. */
  clear(): void {
    this.#isAtRisk = false;
    this.#isDamaged = false;
    this.#lostState = false;
  }
}
