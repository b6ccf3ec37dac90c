/** Describes each recorded step in words. Text quoted from the trace is not translated. */
import type { Language } from '../../course/engine/words.ts';
import type { Refusal, Step } from './recording.ts';

/** Values for a sentence template. `from` is the sender, and `on` is where the step happens. */
type Parts = Readonly<Record<'from' | 'on' | 'ballot' | 'slot' | 'quote' | 'client', string>>;
type Sentence = (parts: Parts) => readonly [english: string, chinese: string];

/** Templates that describe each kind of recorded step, without the final full stop. */
const SENTENCES: Readonly<Record<string, Sentence>> = {
  checkCampaign: ({ from, on }) => [
    `${from} has no leader, and asks whether ${on} would vote for it`,
    `${from} 没有领导者，先问 ${on} 是否愿意支持自己`,
  ],
  supported: ({ from, on }) => [`${from} would vote for ${on}`, `${from} 愿意支持 ${on} 竞选`],
  campaignChecked: ({ from, on }) => [
    `${from} would not vote for ${on} now`,
    `${from} 暂时不支持 ${on} 竞选`,
  ],
  prepare: ({ ballot, from, on }) => [
    `${from} asks ${on} to promise ballot ${ballot}`,
    `${from} 请 ${on} 对编号 ${ballot} 作出承诺`,
  ],
  promise: ({ ballot, from, on }) => [
    `${from} promises ${on} to accept nothing below ballot ${ballot}`,
    `${from} 向 ${on} 承诺，不再接受编号小于 ${ballot} 的提案`,
  ],
  promiseWithVotes: ({ ballot, from, on }) => [
    `${from} promises ballot ${ballot} to ${on}, and reports its earlier votes`,
    `${from} 向 ${on} 承诺编号 ${ballot}，并报告自己投过的票`,
  ],
  accept: ({ from, on, quote, slot }) => [
    `${from} asks ${on} to accept ${command(quote)[0]} for slot ${slot}`,
    `${from} 请 ${on} 在槽位 ${slot} 接受${command(quote)[1]}`,
  ],
  accepted: ({ from, on, slot }) => [
    `${from} tells ${on} that it has voted for slot ${slot}`,
    `${from} 告诉 ${on}，槽位 ${slot} 的提案已接受`,
  ],
  rejected: ({ ballot, from, on }) => [
    `${from} refuses ballot ${ballot} of ${on}`,
    `${from} 拒绝了 ${on} 的编号 ${ballot}`,
  ],
  announce: ({ from, on }) => [
    `${from} tells ${on} how far the log is chosen`,
    `${from} 告诉 ${on} 日志已选定到哪里`,
  ],
  heartbeat: ({ from, on }) => [
    `${from} tells ${on} that it still leads`,
    `${from} 向 ${on} 发送心跳，表明自己仍是领导者`,
  ],
  heard: ({ from, on }) => [`${from} answers the heartbeat of ${on}`, `${from} 回应 ${on} 的心跳`],
  wake: ({ from, on }) => [`${from} wakes ${on} from its rest`, `${from} 唤醒休眠中的 ${on}`],
  confirmLeader: ({ from, on }) => [
    `Before a read, ${from} asks ${on} whether it still leads`,
    `读取之前，${from} 向 ${on} 确认自己是否仍是领导者`,
  ],
  leaderConfirmed: ({ from, on }) => [
    `${from} confirms that ${on} still leads`,
    `${from} 确认 ${on} 仍是领导者`,
  ],
  readIndex: ({ from, on }) => [
    `Before a read, ${from} asks ${on} how far the log is chosen`,
    `读取之前，${from} 向 ${on} 询问日志已选定到哪里`,
  ],
  readIndexed: ({ from, on, slot }) =>
    slot === ''
      ? [`${from} tells ${on} that it does not lead`, `${from} 告诉 ${on}，自己不是领导者`]
      : [
          `${from} tells ${on} to apply slot ${slot} before it reads`,
          `${from} 告诉 ${on}，应用到槽位 ${slot} 后即可读取`,
        ],
  confirmRead: ({ ballot, from, on }) => [
    `Before a read, ${from} asks ${on} whether it has promised a ballot above ${ballot}`,
    `读取之前，${from} 询问 ${on} 是否承诺过大于 ${ballot} 的编号`,
  ],
  readConfirmed: ({ ballot, from, on }) => [
    `${from} confirms to ${on} that it has promised no ballot above ${ballot}`,
    `${from} 向 ${on} 确认，自己没有承诺过大于 ${ballot} 的编号`,
  ],
  leaseReturned: ({ from, on }) => [
    `${from} gives its read lease back to ${on}, so that writes need not wait for it`,
    `${from} 把读租约交还给 ${on}，此后的写入不必再等它`,
  ],
  handOver: ({ from, on }) => [
    `${from} asks ${on} to hand over leadership`,
    `${from} 请 ${on} 移交领导权`,
  ],
  takeOver: ({ from, on }) => [`${from} asks ${on} to take over`, `${from} 请 ${on} 接任领导者`],
  status: ({ from, on }) => [
    `${from} tells ${on} how far it is`,
    `${from} 向 ${on} 通报自己的进度`,
  ],
  epochEnded: ({ from, on, slot }) => [
    `${from} tells ${on} that the members changed at slot ${slot}`,
    `${from} 告诉 ${on}，成员已在槽位 ${slot} 变更`,
  ],
  forward: ({ from, on, quote }) => [
    `${from} passes ${request(quote)[0]} on to its leader, ${on}`,
    `${from} 把${request(quote)[1]}转发给领导者 ${on}`,
  ],
  forwarded: ({ from, on }) => [
    `${from} tells ${on} what became of the write that it passed on`,
    `${from} 把这次写入的结果告诉 ${on}`,
  ],
  introduce: ({ from, on }) => [
    `${from} introduces itself to ${on}, to found the cluster`,
    `${from} 联系 ${on}，准备组建集群`,
  ],
  genesis: ({ from, on }) => [
    `${from} sends ${on} the list of the founding members`,
    `${from} 把初始成员名单发给 ${on}`,
  ],
  genesisStored: ({ from, on }) => [
    `${from} tells ${on} that it has saved the list of members`,
    `${from} 告诉 ${on}，成员名单已保存`,
  ],
  genesisRefused: ({ from, on }) => [
    `${from} refuses to found a cluster with ${on}`,
    `${from} 拒绝与 ${on} 组建集群`,
  ],
  probe: ({ from, on }) => [
    `${from} asks ${on} what it knows about the cluster`,
    `${from} 向 ${on} 询问集群的情况`,
  ],
  probed: ({ from, on }) => [
    `${from} tells ${on} what it knows about the cluster`,
    `${from} 把自己了解的集群情况告诉 ${on}`,
  ],
  order: ({ from, on }) => [
    `${from} passes a change of the members on to ${on}`,
    `${from} 把成员变更请求转发给 ${on}`,
  ],
  ordered: ({ from, on }) => [
    `${from} tells ${on} what became of the change of the members`,
    `${from} 把成员变更的结果告诉 ${on}`,
  ],
  fetchSnapshot: ({ from, on }) => [
    `${from} asks ${on} for a part of a snapshot`,
    `${from} 向 ${on} 索取一段快照`,
  ],
  snapshotGone: ({ from, on }) => [
    `${from} no longer has the snapshot that ${on} asked for`,
    `${on} 索取的快照，${from} 已经没有了`,
  ],
  snapshotBehind: ({ from, on }) => [
    `${from} has no snapshot that is new enough for ${on}`,
    `${from} 没有足够新的快照可以给 ${on}`,
  ],
  fetch: ({ from, on }) => [
    `${from} is behind, and asks ${on} for the slots that it missed`,
    `${from} 落后了，向 ${on} 索取缺少的槽位`,
  ],
  fetched: ({ from, on }) => [
    `${from} sends ${on} chosen slots, so that it can catch up`,
    `${from} 把已选定的槽位发给 ${on}，帮它追上进度`,
  ],
  trimmed: ({ from, on }) => [
    `${from} no longer has those slots, so ${on} needs a snapshot`,
    `${from} 的日志里已没有这些槽位，${on} 需要快照`,
  ],
  snapshotChunk: ({ from, on }) => [
    `${from} sends ${on} a part of a snapshot`,
    `${from} 向 ${on} 发送一段快照`,
  ],
  snapshotRefused: ({ from, on }) => [
    `${from} cannot send ${on} a snapshot now`,
    `${from} 暂时无法向 ${on} 发送快照`,
  ],

  chosen: ({ quote, slot }) => [
    `A quorum has voted, so ${command(quote)[0]} is chosen for slot ${slot}`,
    `票数已够，槽位 ${slot} 选定了${command(quote)[1]}`,
  ],
  invoke: ({ client, on, quote }) =>
    on.startsWith('R')
      ? [
          `Client ${client} sends ${request(quote)[0]} to ${on}`,
          `客户端 ${client} 向 ${on} 发送${request(quote)[1]}`,
        ]
      : [`Client ${client} requests "${quote}"`, `客户端 ${client} 发起请求“${quote}”`],
  'return applied': ({ client, from, slot }) => [
    `${from} tells client ${client} that its request was executed, in slot ${slot}`,
    `${from} 答复客户端 ${client}，请求已在槽位 ${slot} 执行`,
  ],
  'return read': ({ client, from }) => [
    `${from} answers the read of client ${client}`,
    `${from} 把读取结果返回给客户端 ${client}`,
  ],
  'return ok': ({ client }) => [
    `The request of client ${client} succeeds`,
    `客户端 ${client} 的请求成功`,
  ],
  'return unknown': ({ client }) => [
    `Client ${client} does not learn whether its request was executed`,
    `客户端 ${client} 无法得知请求是否已执行`,
  ],
  return: ({ client, quote }) => [
    `The request of client ${client} ends with "${quote}"`,
    `客户端 ${client} 的请求结束，结果是“${quote}”`,
  ],

  boot: ({ on }) => [`${on} starts`, `${on} 启动`],
  crash: ({ on }) => [`${on} crashes`, `${on} 崩溃`],
  close: ({ on }) => [`${on} is asked to shut down`, `${on} 收到关闭请求`],
  closed: ({ on }) => [`${on} has shut down`, `${on} 已关闭`],
  pause: ({ on }) => [`${on} freezes for a while`, `${on} 暂时卡住了`],
  clock: ({ on }) => [`The clock of ${on} goes wrong`, `${on} 的时钟出现异常`],
  disk: ({ on, quote }) => [
    `Something happens to the disk of ${on} (${quote})`,
    `${on} 的磁盘出现状况（${quote}）`,
  ],
  leader: ({ ballot, on }) => [
    `${on} leads, with ballot ${ballot}`,
    `${on} 担任领导者，编号为 ${ballot}`,
  ],
  elected: ({ ballot, on }) => [
    `${on} wins the election, and leads with ballot ${ballot}`,
    `${on} 赢得选举，以编号 ${ballot} 担任领导者`,
  ],
  candidate: ({ on }) => [`${on} campaigns to become the leader`, `${on} 发起竞选`],
  follower: ({ on }) => [`${on} is a follower`, `${on} 现在是跟随者`],
  follows: ({ ballot, on }) => [
    `${on} follows the leader of ballot ${ballot}`,
    `${on} 跟随编号为 ${ballot} 的领导者`,
  ],
  leaderless: ({ on }) => [`${on} has no leader now`, `${on} 现在没有领导者`],
  promised: ({ ballot, on }) => [
    `${on} saves its promise of ballot ${ballot} to disk`,
    `${on} 把对编号 ${ballot} 的承诺写入磁盘`,
  ],
  voted: ({ on, slot }) => [
    `${on} saves its vote for slot ${slot} to disk`,
    `${on} 把槽位 ${slot} 的投票写入磁盘`,
  ],
  applied: ({ on, slot }) => [
    `${on} applies slot ${slot} to its keys`,
    `${on} 把槽位 ${slot} 应用到状态机`,
  ],
  founded: ({ on }) => [`${on} has joined the new cluster`, `${on} 加入了新建的集群`],
  caughtUp: ({ on }) => [`${on} has caught up with the others`, `${on} 已追上其他副本`],
  report: ({ on, quote }) => [`${on} reports: "${quote}"`, `${on} 报告：“${quote}”`],
  progress: ({ on, slot }) => [
    `${on} has applied the log up to slot ${slot}`,
    `${on} 已把日志应用到槽位 ${slot}`,
  ],
  silent: ({ on }) => [`${on} has not answered for a second`, `${on} 已有一秒没有响应`],

  cut: ({ quote }) => [`The network is cut (${quote})`, `网络出现分区（${quote}）`],
  heal: () => ['The network works again', '网络恢复正常'],
  phase: ({ quote }) => [`A new phase of the run: ${quote}`, `运行进入新阶段（${quote}）`],
  fault: ({ quote }) => [`A fault strikes: ${quote}`, `发生故障（${quote}）`],
  faultEnds: ({ quote }) => [`A fault ends: ${quote}`, `故障结束（${quote}）`],
  violation: ({ quote }) => [`The check "${quote}" fails here`, `检查项“${quote}”在这里未通过`],
};

/** Sentence endings for messages that were lost, duplicated or still in flight. */
const FATES = {
  chance: [', but the message is lost', '，但消息丢了'],
  cut: [', but the link is cut', '，但链路已断开'],
  down: [', but the receiver is down', '，但对方已停止运行'],
  repeated: [' (a second copy of the message)', '（重复送达的消息）'],
  'under way': [', but the run ends before it arrives', '，但消息还没送达，运行就结束了'],
} as const;

export function sentenceOf(step: Step, language: Language): string {
  const { ballot = '', client = '', end, from = '', note, on, quote = '', slot = '', topic } = step;
  const parts = { ballot, client: `C${client}`, from, on, quote, slot: String(slot) };
  const [english, chinese] = (Object.hasOwn(SENTENCES, topic) && SENTENCES[topic]?.(parts)) || [
    `${from} sends ${on} the message "${topic}"`,
    `${from} 向 ${on} 发送消息“${topic}”`,
  ];
  const fate = end === 'under way' ? end : note;
  const [englishFate, chineseFate] = fate === undefined ? ['', ''] : FATES[fate];
  const [englishWhy, chineseWhy] = step.refusal === undefined ? ['', ''] : reason(step.refusal);
  return language === 'en'
    ? `${english}${englishFate}.${englishWhy}`
    : `${chinese}${chineseFate}。${chineseWhy}`;
}

function reason({ promised, why }: Refusal): readonly [english: string, chinese: string] {
  if (why === 'outbid')
    return [` It has promised a higher one, ${promised}.`, `它已承诺了更大的编号 ${promised}。`];
  const reasons = {
    leads: ['It is the leader itself', '它自己就是领导者'],
    follows: ['It has recently heard from its leader', '它不久前还收到过领导者的消息'],
    backs: [
      `It has just promised ${promised}, and gives that candidate time to win`,
      `它刚承诺了 ${promised}，要给那位候选者留出当选的时间`,
    ],
    started: ['It has just started, and a leader may be alive', '它刚刚启动，而领导者可能仍在运行'],
    waits: ['It still waits for an earlier leader or candidate', '它还在等先前的领导者或候选者'],
  } as const;
  const [english, chinese] = reasons[why];
  return [
    ` ${english}. Refusing even a higher ballot is safe, and keeps leadership stable.`,
    `${chinese}。即使编号更大，拒绝也是安全的，还能让领导权保持稳定。`,
  ];
}

function command(text: string): readonly [english: string, chinese: string] {
  if (text.startsWith('noop')) return ['an empty command', '一条空命令'];
  if (text.startsWith('stop')) return ['a change of the members', '一次成员变更'];
  return text.includes('{') ? ['a batch with a transaction', '一批含有事务的命令'] : request(text);
}

/** Quotes a client request. Transactions are too long to quote, and become "a transaction". */
function request(text: string): readonly [english: string, chinese: string] {
  return text.startsWith('{') ? ['a transaction', '一个事务'] : [`"${text}"`, `“${text}”`];
}
