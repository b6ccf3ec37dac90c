/**
 * The rules of Paxos in the words of the course. The explorer obeys a clause only if the text that
 * it is given has one of its sentences, so a text is checked as a reader would follow it.
 *
 * The sentences are those of docs/learn/paxos.md, its translation, and the two texts of the web
 * course.
 */
export const CLAUSES = {
  /** Otherwise a ballot may ask for votes for a second value. */
  oneValue: [
    'No two proposers share a ballot, and a ballot asks for votes for one value only.',
    '提议者之间不共用编号，一个编号也只为一个值请求投票。',
  ],
  /** Otherwise an acceptor promises and accepts whatever arrives. */
  keepsPromise: [
    'It promises or accepts a ballot unless it has promised a higher one.',
    '只要没承诺过更大的编号，它就作出承诺或接受提案，否则一律拒绝。',
    'Unless it has promised a higher ballot, an acceptor accepts the value.',
    '接受者只要没承诺过更大的编号，就接受这个值',
  ],
  /** Otherwise a vote leaves the promise as it was. */
  voteBinds: ['Accepting a ballot also promises it.', '接受一个编号，同时也就承诺了这个编号。'],
  /** Otherwise a promise reports the last vote. */
  reportsHighest: [
    'A promise reports the vote with the highest ballot that the acceptor has given, if any.',
    '如果投过票，承诺里要报告其中编号最大的一票。',
  ],
  /** Otherwise a proposer takes any of the reported values. */
  takesHighest: [
    'It must propose the value of the reported vote with the highest ballot.',
    '在报告上来的票中，它必须取编号最大的一票，提议这一票的值。',
  ],
  /** Otherwise a proposer may always take its own. */
  ownValueLast: [
    'It may use its own value only if no vote was reported.',
    '只有谁都没报告投票，它才能用自己的值。',
  ],
  /** Otherwise one promise is enough. */
  quorumPromises: [
    'A proposer asks for votes only when a quorum has promised its ballot.',
    '只有多数派承诺了它的编号，提议者才能请求投票。',
  ],
  /** Otherwise one vote is enough. */
  quorumChooses: [
    'A value is chosen only when a quorum has accepted it in one ballot.',
    '只有多数派在同一个编号下接受了某个值，它才算被选定。',
    'A value is chosen when a majority of the acceptors, a quorum, has accepted it in the same ballot.',
    '一旦多数派在同一个编号下接受了某个值，这个值就被选定了。',
  ],
  /** Otherwise an acceptor may lose its promise and its vote at any time. */
  remembers: [
    'Promises, votes, and the ballots that a proposer has used are on disk before any other process hears of them.',
    '承诺、投票，以及提议者用过的编号，都要先落盘，再让别的进程知道。',
  ],
} as const;

export type Clause = keyof typeof CLAUSES;

export const ALL_CLAUSES = Object.keys(CLAUSES).filter((name): name is Clause => name in CLAUSES);

/** Bold type makes no difference. */
export function clausesIn(text: string): ReadonlySet<Clause> {
  const plain = text.replaceAll('**', '');
  return new Set(ALL_CLAUSES.filter((name) => CLAUSES[name].some((one) => plain.includes(one))));
}
