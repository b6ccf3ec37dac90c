/**
 * Lab 2: this acceptor is correct until it restarts.
 * 实验 2：这个接受者一重启就会出错。
 *
 * `npm run lab -- 2` makes your copy of this file in examples/labs, and tests that copy.
 * `npm run lab -- 2 --lang zh` 会把本文件复制到 examples/labs。请修改那一份，测试的也是那一份。
 */

interface Vote {
  readonly ballot: number;
  readonly value: string;
}

type Reply =
  | { readonly type: 'promise'; readonly accepted: Vote | undefined }
  | { readonly type: 'accepted' }
  | { readonly type: 'rejected' };

interface Saved {
  readonly promised: number;
  readonly accepted: Vote | undefined;
}

/**
 * Holds one record, which survives a crash. `write` replaces it, and returns when it is durable.
 * 磁盘只存一条记录，崩溃后仍在。`write` 会覆盖这条记录，落盘后才返回。
 */
interface Disk {
  read(): Saved | undefined;
  write(record: Saved): void;
}

export class Acceptor {
  promised = 0;
  accepted: Vote | undefined;
  readonly disk: Disk;

  /**
   * Runs at the first start, and again after each crash.
   * 首次启动时运行，每次崩溃重启后也会运行。
   */
  constructor(disk: Disk) {
    this.disk = disk;
  }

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
    if (ballot < this.promised) return { type: 'rejected' };
    this.promised = ballot;
    this.accepted = { ballot, value };
    return { type: 'accepted' };
  }
}
