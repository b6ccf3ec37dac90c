/** What stands in for a crowded port in the fuzzer: it holds the connection, and checks what follows. */
import assert from 'node:assert/strict';
import { HTTP2_LIMITS } from '../../../src/etcd/http2/limits.ts';
import type { FuzzOwner } from './fuzz-owner.ts';
import type { Rig } from './rig.ts';

export class FuzzCrowd {
  turns = 0;
  readonly #rig: Rig;
  readonly #owners: ReadonlyMap<number, FuzzOwner>;
  #inputWhenHeld: number | undefined;
  #chunksAtTurn = 0;

  constructor(rig: Rig, owners: ReadonlyMap<number, FuzzOwner>) {
    this.#rig = rig;
    this.#owners = owners;
  }

  /** Grows with each stream and each piece of a request that reaches an owner. */
  get #input(): number {
    return [...this.#owners.values()].reduce((sum, owner) => sum + 1 + owner.receivedChunks, 0);
  }

  holds(isCrowded: boolean): boolean {
    const calls = [...this.#owners.values()].filter((owner) => owner.isOpenCall);
    assert(calls.length >= HTTP2_LIMITS.busyStreams, 'only a busy connection is held');
    assert(this.#rig.deliveredChunks > this.#chunksAtTurn, 'a turn reads all that has arrived');
    if (isCrowded) this.#inputWhenHeld ??= this.#input;
    return isCrowded;
  }

  check(): void {
    const { connection, isEnded, isPaused } = this.#rig;
    const isHeld = this.#inputWhenHeld !== undefined && !isEnded;
    assert.equal(connection.isHeld, isHeld, 'a connection is held until its turn or its end');
    if (isHeld)
      assert(isPaused && this.#input === this.#inputWhenHeld, 'a held connection is not read');
  }

  giveTurn(): void {
    this.check();
    if (this.#rig.connection.isHeld) {
      this.turns += 1;
      this.#chunksAtTurn = this.#rig.deliveredChunks;
    }
    this.#inputWhenHeld = undefined;
    this.#rig.connection.takeTurn();
  }
}
