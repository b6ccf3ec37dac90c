/**
 * Lab 1: this acceptor refuses proposals that it should accept.
 * 实验 1：这个接受者会拒绝本该接受的提案。
 *
 * `npm run lab -- 1` makes your copy of this file in examples/labs, and tests that copy.
 * `npm run lab -- 1 --lang zh` 会把本文件复制到 examples/labs。请修改那一份，测试的也是那一份。
 */

interface Vote {
  readonly ballot: number;
  readonly value: string;
}

type Reply =
  | { readonly type: 'promise'; readonly accepted: Vote | undefined }
  | { readonly type: 'accepted' }
  | { readonly type: 'rejected' };

export class Acceptor {
  promised = 0;
  accepted: Vote | undefined;

  /**
   * Phase 1b. Ballots are whole numbers from 1.
   * 阶段 1b。提案编号是从 1 开始的整数。
   */
  onPrepare(ballot: number): Reply {
    if (ballot < this.promised) return { type: 'rejected' };
    this.promised = ballot;
    return { type: 'promise', accepted: this.accepted };
  }

  /**
   * Phase 2b. Messages can be lost, repeated, or arrive in any order.
   * 阶段 2b。消息可能丢失、重复或乱序。
   */
  onAccept(ballot: number, value: string): Reply {
    if (ballot !== this.promised) return { type: 'rejected' };
    this.accepted = { ballot, value };
    return { type: 'accepted' };
  }
}
