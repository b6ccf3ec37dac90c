/** English and Chinese strings that describe a run. Protocol messages are not translated. */
import type { Role } from '../../paxos/core-state.ts';
import type { Attempt } from '../../paxos/single-decree/proposer.ts';
import type { Rule, Standing, Why } from './run.ts';

export type Language = 'en' | 'zh-CN';

/** The values that an explanation can interpolate. */
export interface SentenceParts {
  readonly who: string;
  readonly ballot: string;
  /** The higher ballot that the acceptor has promised. */
  readonly promised: string;
  readonly value: string;
  /** The value that the proposer itself wanted. */
  readonly own: string;
  readonly have: number;
  readonly need: number;
}

export interface Explanation extends Omit<Why, 'name' | 'sentence'> {
  readonly en: (parts: SentenceParts) => string;
  readonly 'zh-CN': (parts: SentenceParts) => string;
}

type RowName =
  | 'promised'
  | 'accepted'
  | 'wants'
  | 'ballot'
  | 'phase'
  | 'answers'
  | 'votes'
  | 'learned'
  | 'role'
  | 'chosenUpTo'
  | 'readBound'
  | 'writes'
  | 'voters'
  | 'executed';

export interface Words {
  readonly language: Language;
  /** Describes an acceptor's promise and its vote, if it has one. */
  readonly record: (acceptor: string, promised: string, vote: string | undefined) => string;
  readonly refuses: (acceptor: string) => string;
  readonly hasPromised: (ballot: string) => string;
  readonly hasLeader: string;
  readonly isFree: (proposer: string, value: string) => string;
  readonly mustPropose: (proposer: string, inherited: string, own: string) => string;
  readonly insists: (proposer: string, value: string) => string;
  readonly givesUp: (proposer: string, ballot: string) => string;
  readonly learns: (who: string, value: string) => string;
  readonly lostDisk: (acceptor: string) => string;
  readonly leads: (replica: string, ballot: string) => string;
  readonly stepsDown: (replica: string) => string;
  readonly acceptedSlot: (replica: string, slot: number) => string;
  readonly executes: (replica: string, commands: string) => string;
  readonly written: (replica: string, word: string) => string;
  readonly read: (replica: string, list: string) => string;
  readonly staleRead: (replica: string, list: string, missing: string) => string;
  readonly readWaits: (replica: string, slot: number) => string;
  readonly readFails: (replica: string) => string;
  readonly delays: (count: number) => string;
  readonly cannotPropose: string;
  readonly diskWrites: (replica: string, count: number) => string;
  readonly turnsSuspect: (replica: string, have: number, need: number) => string;
  readonly staysSilent: (replica: string) => string;
  readonly newVoters: (replica: string, voters: string) => string;
  readonly late: (line: number) => string;
  readonly delayed: string;
  readonly linkIsCut: (from: string, to: string) => string;
  readonly isDown: (who: string) => string;
  readonly stopsItself: (who: string, why: string) => string;
  readonly rule: (rule: Rule, isBroken: boolean) => string;
  readonly rows: Readonly<Record<RowName, string>>;
  readonly phases: Readonly<Record<Attempt['phase'], string>>;
  readonly roles: Readonly<Record<Role['name'] | Standing, string>>;
}

/** Two labels for each rule: one for when it holds, and one for when it is broken. */
const ENGLISH_RULES: Readonly<Record<Rule, readonly [string, string]>> = {
  remember: ['acceptors remember', 'acceptors forget'],
  majority: ['a majority decides', 'one vote decides'],
  inherit: ['a proposer gives up its value', 'a proposer keeps its own value'],
  promise: ['a promise is kept', 'promises are ignored'],
  bind: ['accepting also promises', 'accepting promises nothing'],
  bound: ['reads wait for the read bound', 'no read bound'],
  suspect: ['a suspect does not vote', 'nobody becomes a suspect'],
  stop: ['members change by a stop', 'members change without a stop'],
};

const ENGLISH: Words = {
  language: 'en',
  record: (acceptor, promised, vote) =>
    `${acceptor} promised ${promised}${vote === undefined ? '' : `, accepted ${vote}`}`,
  refuses: (acceptor) => `${acceptor} refuses`,
  hasPromised: (ballot) => `has promised ${ballot}`,
  hasLeader: 'still has a leader',
  isFree: (proposer, value) => `${proposer} may propose '${value}'`,
  mustPropose: (proposer, inherited, own) =>
    `${proposer} must propose '${inherited}', not '${own}'`,
  insists: (proposer, value) => `${proposer} proposes '${value}' without looking`,
  givesUp: (proposer, ballot) => `${proposer} gives up ballot ${ballot}`,
  learns: (who, value) => `${who} learns '${value}'`,
  lostDisk: (acceptor) => `${acceptor} remembers nothing`,
  leads: (replica, ballot) => `${replica} leads in ballot ${ballot}`,
  stepsDown: (replica) => `${replica} stops leading`,
  acceptedSlot: (replica, slot) => `${replica} accepted slot ${slot}`,
  executes: (replica, commands) => `${replica} executes ${commands}`,
  written: (replica, word) => `${replica} responds: ${word} is written`,
  read: (replica, list) => `${replica} responds: ${list}`,
  staleRead: (replica, list, missing) => `Stale read at ${replica}: ${list} lacks ${missing}`,
  readWaits: (replica, slot) => `the read at ${replica} waits for slot ${slot}`,
  readFails: (replica) => `${replica} responds: no leader`,
  delays: (count) => `${count} message ${count === 1 ? 'delay' : 'delays'}`,
  cannotPropose: 'cannot propose now',
  diskWrites: (replica, count) =>
    `${replica} has ${count} ${count === 1 ? 'write' : 'writes'} on disk`,
  turnsSuspect: (replica, have, need) => `${replica} has ${have} of ${need} writes: a suspect`,
  staysSilent: (replica) => `${replica} does not answer`,
  newVoters: (replica, voters) => `${replica} switches to ${voters}`,
  late: (line) => `late (sent in line ${line})`,
  delayed: 'delayed',
  linkIsCut: (from, to) => `the link from ${from} to ${to} is cut`,
  isDown: (who) => `${who} is down`,
  stopsItself: (who, why) => `${who} stops: ${why}`,
  rule: (rule, isBroken) =>
    `rule ${isBroken ? 'broken' : 'mended'}: ${ENGLISH_RULES[rule][isBroken ? 1 : 0]}`,
  rows: {
    promised: 'promised',
    accepted: 'accepted',
    wants: 'wants',
    ballot: 'ballot',
    phase: 'phase',
    answers: 'answers from',
    votes: 'votes',
    learned: 'learned',
    role: 'role',
    chosenUpTo: 'chosen up to',
    readBound: 'read bound',
    writes: 'writes',
    voters: 'voters',
    executed: 'executed',
  },
  phases: {
    idle: 'idle',
    preparing: '1: waits for promises',
    accepting: '2: waits for votes',
    preempted: 'refused',
    done: 'done',
  },
  roles: {
    follower: 'follower',
    checking: 'asks whether to campaign',
    candidate: 'candidate',
    leader: 'leader',
    suspect: 'suspect',
    joining: 'joining',
    removed: 'removed',
  },
};

const CHINESE_RULES: typeof ENGLISH_RULES = {
  remember: ['接受者不会忘记', '接受者会忘记'],
  majority: ['由多数派决定', '一票就能决定'],
  inherit: ['提议者放弃自己的值', '提议者坚持自己的值'],
  promise: ['承诺必须遵守', '承诺可以不守'],
  bind: ['接受即承诺', '接受不算承诺'],
  bound: ['读取遵守读屏障', '读取无视读屏障'],
  suspect: ['可疑副本不投票', '丢了写入也照常投票'],
  stop: ['成员变更使用停止命令', '成员变更不用停止命令'],
};

const CHINESE: Words = {
  language: 'zh-CN',
  record: (acceptor, promised, vote) =>
    `${acceptor} 已承诺 ${promised}${vote === undefined ? '' : `，已接受 ${vote}`}`,
  refuses: (acceptor) => `${acceptor} 拒绝`,
  hasPromised: (ballot) => `已承诺 ${ballot}`,
  hasLeader: '领导者仍在',
  isFree: (proposer, value) => `${proposer} 可以提议 '${value}'`,
  mustPropose: (proposer, inherited, own) =>
    `${proposer} 必须提议 '${inherited}'，不能提议 '${own}'`,
  insists: (proposer, value) => `${proposer} 看都不看就提议 '${value}'`,
  givesUp: (proposer, ballot) => `${proposer} 放弃编号 ${ballot}`,
  learns: (who, value) => `${who} 获知 '${value}'`,
  lostDisk: (acceptor) => `${acceptor} 什么都不记得了`,
  leads: (replica, ballot) => `${replica} 以编号 ${ballot} 成为领导者`,
  stepsDown: (replica) => `${replica} 不再是领导者`,
  acceptedSlot: (replica, slot) => `${replica} 已接受槽位 ${slot}`,
  executes: (replica, commands) => `${replica} 依次执行 ${commands}`,
  written: (replica, word) => `${replica} 回复：${word} 已写入`,
  read: (replica, list) => `${replica} 回复：${list}`,
  staleRead: (replica, list, missing) => `${replica} 读到旧数据：${list} 里没有 ${missing}`,
  readWaits: (replica, slot) => `${replica} 上的读请求等待槽位 ${slot}`,
  readFails: (replica) => `${replica} 回复：没有领导者`,
  delays: (count) => `${count} 个消息延迟`,
  cannotPropose: '现在无法提议',
  diskWrites: (replica, count) => `${replica} 的磁盘上有 ${count} 次写入`,
  turnsSuspect: (replica, have, need) =>
    `${replica} 的 ${need} 次写入只剩 ${have} 次，成为可疑副本`,
  staysSilent: (replica) => `${replica} 不作回答`,
  newVoters: (replica, voters) => `${replica} 改用 ${voters}`,
  late: (line) => `迟到（第 ${line} 行发出）`,
  delayed: '耽搁了',
  linkIsCut: (from, to) => `从 ${from} 到 ${to} 的链路已断开`,
  isDown: (who) => `${who} 已停机`,
  stopsItself: (who, why) => `${who} 自行停止：${why}`,
  rule: (rule, isBroken) =>
    `规则${isBroken ? '被破坏' : '已恢复'}：${CHINESE_RULES[rule][isBroken ? 1 : 0]}`,
  rows: {
    promised: '已承诺',
    accepted: '已接受',
    wants: '想提议',
    ballot: '提案编号',
    phase: '阶段',
    answers: '已回答',
    votes: '得票',
    learned: '已获知',
    role: '角色',
    chosenUpTo: '已知选定到',
    readBound: '读屏障',
    writes: '写入次数',
    voters: '投票者',
    executed: '已执行',
  },
  phases: {
    idle: '空闲',
    preparing: '一：等待承诺',
    accepting: '二：等待接受',
    preempted: '被拒绝',
    done: '完成',
  },
  roles: {
    follower: '跟随者',
    checking: '询问能否竞选',
    candidate: '候选者',
    leader: '领导者',
    suspect: '可疑副本',
    joining: '加入中',
    removed: '已移除',
  },
};

export const WORDS: Readonly<Record<Language, Words>> = { en: ENGLISH, 'zh-CN': CHINESE };
