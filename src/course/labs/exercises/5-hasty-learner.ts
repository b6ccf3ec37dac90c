/**
 * Lab 5: this learner can learn a value that is not chosen.
 * 实验 5：这个学习者可能把未被选定的值当成结果。
 *
 * `npm run lab -- 5` makes your copy of this file in examples/labs, and tests that copy.
 * `npm run lab -- 5 --lang zh` 会把本文件复制到 examples/labs。请修改那一份，测试的也是那一份。
 */

interface AcceptedMessage {
  readonly from: string;
  readonly ballot: number;
  readonly value: string;
}

export class Learner {
  readonly majority: number;
  readonly voters = new Map<string, Set<string>>();

  constructor(acceptors: number) {
    this.majority = Math.floor(acceptors / 2) + 1;
  }

  /**
   * Return the chosen value as soon as you know it, and `undefined` until then.
   * 一旦确知哪个值被选定，就返回它；在此之前返回 `undefined`。
   */
  onAccepted(vote: AcceptedMessage): string | undefined {
    const voters = this.voters.get(vote.value) ?? new Set<string>();
    voters.add(vote.from);
    this.voters.set(vote.value, voters);
    return voters.size >= this.majority ? vote.value : undefined;
  }
}
