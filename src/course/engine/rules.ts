/**
 * The rules that the reader can break, named for what they demand: an acceptor remembers its promise
 * and its vote after a restart; only a majority decides; a proposer gives up its own value for one
 * that may be chosen; an acceptor accepts nothing below its promise; a vote binds it as a promise
 * does.
 */
export const RULES = ['remember', 'majority', 'inherit', 'promise', 'bind'] as const;
