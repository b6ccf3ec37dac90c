/**
 * Lab 4: this proposer sees a majority where there is none.
 * 实验 4：这个提议者会误以为自己得到了多数派的承诺。
 *
 * `npm run lab -- 4` makes your copy of this file in examples/labs, and tests that copy.
 * `npm run lab -- 4 --lang zh` 会把本文件复制到 examples/labs。请修改那一份，测试的也是那一份。
 */

interface Vote {
  readonly ballot: number;
  readonly value: string;
}

interface PromiseMessage {
  readonly from: string;
  readonly ballot: number;
  readonly accepted: Vote | undefined;
}

export class Proposer {
  readonly value: string;
  readonly majority: number;
  ballot = 0;
  hasProposed = false;
  promises: PromiseMessage[] = [];

  constructor(value: string, acceptors: number) {
    this.value = value;
    this.majority = Math.floor(acceptors / 2) + 1;
  }

  /**
   * Phase 1a: prepare(ballot) is sent for you. Each retry has a higher ballot.
   * 阶段 1a：prepare(ballot) 会自动发出。每次重试的提案编号都更大。
   */
  start(ballot: number): void {
    this.ballot = ballot;
    this.hasProposed = false;
    this.promises = [];
  }

  /**
   * Phase 2a. Return a value to send accept(current ballot, value), or `undefined` to send nothing.
   * 阶段 2a。返回一个值，就会以当前编号发出 accept；返回 `undefined` 则不发送。
   */
  onPromise(promise: PromiseMessage): string | undefined {
    if (this.hasProposed) return undefined;
    this.promises.push(promise);
    if (this.promises.length < this.majority) return undefined;
    this.hasProposed = true;
    const votes = this.promises.flatMap(({ accepted }) => accepted ?? []);
    votes.sort((a, b) => b.ballot - a.ballot);
    return votes[0]?.value ?? this.value;
  }
}
