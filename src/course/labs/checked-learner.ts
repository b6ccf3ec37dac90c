/** Runs the user's learner, and checks its output against the votes it has received (PMS 2.3). */
import { returnedValue } from './answers.ts';
import { type Context, type Instance, type Learner, type Vote, voteText } from './roles.ts';
import { Tally } from './tally.ts';

export class CheckedLearner implements Learner {
  readonly #context: Context;
  readonly #call: Instance;
  readonly #tally: Tally;
  #highestBallot = 0;
  #hasLearned = false;

  constructor(context: Context) {
    this.#context = context;
    this.#call = context.create(context.acceptors);
    this.#tally = new Tally(context.acceptors);
  }

  onAccepted(from: string, vote: Vote): string | undefined {
    const { name, report } = this.#context;
    const isChosen = this.#tally.add(from, vote);
    this.#highestBallot = Math.max(this.#highestBallot, vote.ballot);
    const value = returnedValue(this.#call('onAccepted', { from, ...vote }));
    this.#hasLearned ||= value !== undefined;
    if (value !== undefined && !this.#tally.chosen.has(value)) {
      report({
        en: `${name} announced '${value}' without votes from a majority in one ballot. Votes from different ballots do not add up, and each acceptor counts once. As far as ${name} knows, another value can still be chosen.`,
        'zh-CN': `${name} 还没有收到多数派在同一个编号下的票，就宣布了 '${value}'。不同编号的票不能相加，每个接受者也只算一票。就 ${name} 掌握的信息而言，别的值仍有可能被选定。`,
      });
    }
    // A learner may discard older votes, so it must announce a value only for the highest ballot.
    if (isChosen && !this.#hasLearned && vote.ballot === this.#highestBallot) {
      report({
        en: `${name} announced nothing, although it knows that a majority accepted ${voteText(vote)}. The value is chosen, and there may be no further message.`,
        'zh-CN': `${name} 已经知道多数派接受了 ${voteText(vote)}，却没有宣布结果。这个值已被选定，之后未必还有消息到来。`,
      });
    }
    return value;
  }
}
