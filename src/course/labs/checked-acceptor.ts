/**
 * Runs the user's acceptor, and checks that each reply is consistent with its earlier replies (PMS
 * 2.2, P1a). Where Paxos allows either reply, as for a duplicate prepare, both pass.
 */
import { isAcceptance, promiseIn } from './answers.ts';
import {
  type Acceptor,
  type Context,
  highest,
  type Instance,
  type PromiseMessage,
  type Vote,
  voteText,
} from './roles.ts';

export class CheckedAcceptor implements Acceptor {
  readonly #context: Context;
  readonly #votes: Vote[] = [];
  #promised = 0;
  #saved: unknown;
  #call: Instance;

  constructor(context: Context) {
    this.#context = context;
    this.#call = this.#start();
  }

  restart(): void {
    this.#call = this.#start();
  }

  onPrepare(ballot: number): PromiseMessage | undefined {
    const answer = promiseIn(this.#call('onPrepare', ballot));
    if (answer === undefined) {
      if (ballot > this.#highestBallot()) this.#reportRefusal(`prepare(${ballot})`);
      return undefined;
    }
    const { accepted } = answer;
    this.#checkReport(ballot, accepted);
    this.#promised = Math.max(this.#promised, ballot);
    return { from: this.#context.name, ballot, accepted };
  }

  onAccept(proposal: Vote): boolean {
    const { name, report } = this.#context;
    const { ballot, value } = proposal;
    if (!isAcceptance(this.#call('onAccept', ballot, value))) {
      if (ballot >= this.#highestBallot()) this.#reportRefusal(`accept${voteText(proposal)}`);
      return false;
    }
    if (ballot < this.#promised) {
      report({
        en: `${name} accepted ballot ${ballot} after it had promised ${this.#promised}. The proposer of ballot ${this.#promised} does not know of this vote, so it may get another value chosen.`,
        'zh-CN': `${name} 已经承诺了编号 ${this.#promised}，却又接受了编号 ${ballot}。编号 ${this.#promised} 的提议者不知道有这一票，可能让另一个值也被选定。`,
      });
    }
    this.#votes.push(proposal);
    return true;
  }

  /**
   * Starts the user's acceptor with a simulated disk. Records are cloned on read and write, so that
   * mutating one in memory does not change the saved copy.
   */
  #start(): Instance {
    return this.#context.create({
      read: () => structuredClone(this.#saved),
      write: (record: unknown) => {
        this.#saved = structuredClone(record);
      },
    });
  }

  #highestBallot(): number {
    return Math.max(this.#promised, highest(this.#votes)?.ballot ?? 0);
  }

  /**
   * Checks the vote reported in a promise. Paxos allows either the acceptor's highest vote overall,
   * or its highest vote below `ballot`.
   */
  #checkReport(ballot: number, reported: Vote | undefined): void {
    const { name, report } = this.#context;
    const last = highest(this.#votes);
    const earlier = highest(this.#votes.filter((vote) => vote.ballot < ballot));
    const [said, truth, below] = [reported, last, earlier].map((vote) => vote && voteText(vote));
    if (said === truth || said === below) return;
    report({
      en: `${name} reported ${said ?? 'no vote'}, but ${truth ? `its highest vote is ${truth}` : 'it has never voted'}. A promise must report the vote with the highest ballot. That is the only way for a proposer to find a value that may be chosen already.`,
      'zh-CN': `${name} ${said ? `报告的票是 ${said}` : '说自己没投过票'}，可它${truth ? `编号最大的票是 ${truth}` : '从未投过票'}。承诺必须如实报告编号最大的那张票，提议者只能靠它发现可能已被选定的值。`,
    });
  }

  #reportRefusal(message: string): void {
    const { name, report } = this.#context;
    report({
      en: `${name} refused ${message}, although it had not promised or accepted a higher ballot. Refusing is safe, but it can keep a working majority from choosing a value.`,
      'zh-CN': `${name} 没有承诺或接受过更大的编号，却拒绝了 ${message}。拒绝固然安全，但这样一来，即使多数派都正常，也可能选不出值。`,
    });
  }
}
