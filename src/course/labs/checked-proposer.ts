/**
 * Runs the user's proposer, and checks each proposal against the promises that the proposer has
 * received (PMS 2.2, P2c).
 */
import type { Bilingual } from '../labs.ts';
import { returnedValue } from './answers.ts';
import {
  type Context,
  highest,
  type Instance,
  isMajority,
  type PromiseMessage,
  type Proposer,
  type Vote,
  voteText,
} from './roles.ts';

export class CheckedProposer implements Proposer {
  readonly #context: Context;
  readonly #call: Instance;
  /** Every proposal that the proposer has seen or made. Its own value counts as ballot 0. */
  readonly #known: Vote[];
  /** The vote, if any, that each acceptor reported in its promise for the current ballot. */
  readonly #promises = new Map<string, Vote | undefined>();
  #ballot = 0;
  #proposed: string | undefined;

  constructor(context: Context, value: string) {
    this.#context = context;
    this.#call = context.create(value, context.acceptors);
    this.#known = [{ ballot: 0, value }];
  }

  start(ballot: number): void {
    this.#ballot = ballot;
    this.#proposed = undefined;
    this.#promises.clear();
    this.#call('start', ballot);
  }

  onPromise(promise: PromiseMessage): Vote | undefined {
    const { accepted, ballot, from } = promise;
    if (accepted !== undefined) this.#known.push(accepted);
    if (ballot === this.#ballot) this.#promises.set(from, accepted);
    const value = returnedValue(this.#call('onPromise', structuredClone(promise)));
    const mistake = value === undefined ? this.#checkWaiting() : this.#checkProposal(value);
    if (mistake !== undefined) this.#context.report(mistake);
    if (value === undefined) return undefined;
    const proposal = { ballot: this.#ballot, value };
    this.#proposed = value;
    this.#known.push(proposal);
    return proposal;
  }

  #checkWaiting(): Bilingual | undefined {
    const { acceptors, name } = this.#context;
    const { size } = this.#promises;
    if (this.#proposed !== undefined || !isMajority(size, acceptors)) return undefined;
    return {
      en: `${name} proposed nothing, although ${size} of ${acceptors} acceptors have promised ballot ${this.#ballot}. A majority must be enough, because the others may be down.`,
      'zh-CN': `${acceptors} 个接受者中已有 ${size} 个承诺了编号 ${this.#ballot}，${name} 却没有提议。有了多数派就必须继续，因为其余接受者可能已经宕机。`,
    };
  }

  #checkProposal(value: string): Bilingual | undefined {
    const { acceptors, name } = this.#context;
    const { size } = this.#promises;
    if (value === this.#proposed) return undefined;
    if (this.#proposed !== undefined) {
      return {
        en: `${name} proposed both '${this.#proposed}' and '${value}' in ballot ${this.#ballot}. A ballot must carry only one value, or both could be chosen.`,
        'zh-CN': `${name} 用同一个编号 ${this.#ballot} 先后提议了 '${this.#proposed}' 和 '${value}'。一个编号只能对应一个值，否则两个值都可能被选定。`,
      };
    }
    if (isMajority(size, acceptors)) return this.#checkValue(value);
    return {
      en: `${name} proposed with promises for ballot ${this.#ballot} from only ${size} of ${acceptors} acceptors. A promise for another ballot does not count, and neither does a second copy. Without a majority, it can miss a value that is already chosen.`,
      'zh-CN': `${name} 提议时，${acceptors} 个接受者中只有 ${size} 个对编号 ${this.#ballot} 的承诺送到了。针对其他编号的承诺不算数，重复的也不算。凑不齐多数派，就可能漏掉已被选定的值。`,
    };
  }

  /**
   * Checks that `value` is safe to propose. It must come from a known proposal whose ballot is at
   * least as high as every vote reported in the promises.
   */
  #checkValue(value: string): Bilingual | undefined {
    const { name } = this.#context;
    const binding = highest([...this.#promises.values()].flatMap((vote) => vote ?? []));
    const least = binding?.ballot ?? 0;
    if (this.#known.some((vote) => vote.value === value && vote.ballot >= least)) return undefined;
    if (binding === undefined) {
      return {
        en: `${name} proposed '${value}', which is not its own value, and which no acceptor reported.`,
        'zh-CN': `${name} 提议了 '${value}'，可这既不是它自己的值，也没有接受者报告过。`,
      };
    }
    return {
      en: `${name} proposed '${value}', but the highest vote in its promises is ${voteText(binding)}. It hears only from a majority, so that vote may be its only sign that '${binding.value}' is already chosen. It must propose '${binding.value}'.`,
      'zh-CN': `${name} 提议了 '${value}'，可它收到的承诺里编号最大的票是 ${voteText(binding)}。它只听到了多数派的回复，如果 '${binding.value}' 已被选定，这张票可能就是唯一的线索。所以它必须提议 '${binding.value}'。`,
    };
  }
}
