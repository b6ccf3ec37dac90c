/**
 * Translates the reasons in a status or an event into Chinese. The API has them only as English
 * text, often nested or joined, so they are translated phrase by phrase. An unknown part, such as
 * an error of the operating system, stays as it is.
 */

/** `#` stands for a number, an id or a URL, or a list of numbers. Earlier phrases go first. */
const PHRASES: Readonly<Record<string, string>> = {
  'the cluster is not founded yet: ': '集群尚未创建：',
  'waiting for replica #. If the cluster exists already, add this replica to it with "synod members add"':
    '正在等待副本 $1。如果集群已存在，请用“synod members add”添加该副本',
  'waiting for the version of ': '正在等待以下副本的版本信息：',
  'check that this replica can reach that address': '请确认该副本能访问上述地址',
  'waiting for replica # to found the cluster; its /v1/cluster or /readyz says what it is waiting for':
    '正在等待副本 $1 创建集群，详情见其 /v1/cluster 或 /readyz',
  'replica # of cluster # refused this replica: ': '集群 $2 的副本 $1 拒绝该副本加入：',
  'replica # is not a member': '副本 $1 不是集群成员',
  'replica # is already a member with another data directory; the one it has now is empty or belongs to another replica. Restore its own data directory, or replace replica # by a new member':
    '副本 $1 已使用另一个数据目录加入集群，而当前目录为空或属于其他副本。请恢复原数据目录，或用新成员替换副本 $2',
  'this replica already belongs to another cluster': '该副本已属于其他集群',
  '. To let it join, add it like a new replica, with "synod members add"':
    '。请用“synod members add”将其作为新副本添加',
  '. If it was removed from the cluster, add it like a new replica. To use this empty replica as the replacement, run: ':
    '。如果它已被移出集群，请将其作为新副本添加。要用这个空副本替换原副本，请运行：',
  'the data directory is empty and mayFound is off, so this replica waits until a running cluster admits it. If it is new, add it with "synod members add". ':
    '数据目录为空且 mayFound 已关闭，该副本正在等待现有集群接纳。如果是新副本，请用“synod members add”添加。',
  'this member has lost its data directory. It rejoins as soon as a leader with autoRejoin has a quorum of other voters that are up to date. ':
    '该成员的数据目录已丢失。只要领导者开启了 autoRejoin，且已追平日志的其他投票成员构成多数派，它就会自动重新加入。',
  "If the leader refuses it, as for a full disk, the leader's log says why. ":
    '如果被拒绝（例如磁盘已满），原因见领导者的日志。',
  'If most replicas have lost their data, nothing is replaced automatically: restore a backup or recover the cluster, as docs/guide/backup.md describes':
    '如果多数副本都丢失了数据，则不会自动替换：请按照“docs/guide/backup.md”从备份还原或恢复集群',
  'this data directory is outdated: replica # has another one in epoch #. The replica will rejoin without its data, and keep that in # until you delete it':
    '数据目录已过时：副本 $1 在纪元 $2 使用的是另一个目录。该副本将重新加入集群，旧数据保留在 $3，需手动删除',
  'replica # has an outdated data directory, so its peers ignore it. Start it with its newest one, or start it empty and run "synod members replace"':
    '副本 $1 的数据目录已过时，其他副本不再接受它的消息。请改用最新的数据目录启动，或以空目录启动后运行“synod members replace”',
  'replica # cannot rejoin: ': '副本 $1 无法重新加入：',
  'replica # at http#': '副本 $1（http$2）',

  'opening the log and the state': '正在打开日志和状态数据',
  'checking the state on the disk': '正在校验磁盘上的状态数据',
  'restarting from a downloaded snapshot': '正在从已下载的快照重启',
  'it has diverged from the cluster; setting its data aside': '数据与集群不一致，正在隔离本地数据',
  'its state was damaged or wrong; fetching a new copy from a peer':
    '状态数据损坏或有误，正在从其他副本重新获取',
  'joining in epoch #': '正在加入纪元 $1',
  'epoch # began while it was offline': '离线期间集群已进入纪元 $1',
  'its state ends at slot #, but ': '状态数据止于槽位 $1，但',
  'the state that was installed at slot #, or had diverged there, is missing':
    '在槽位 $1 安装（或出现分歧）的状态数据已丢失',
  'its log begins above slot #': '日志从槽位 $1 之后才开始',
  'diverged: ': '数据不一致：',
  'its log differs from that of the leader at slot #': '日志在槽位 $1 与领导者不同',
  'setting its data aside, and ': '已隔离本地数据，',
  'fetching the state from a peer': '正在从其他副本获取状态数据',
  'its own state was damaged and was moved aside; if no peer has a complete one, `synod recover` can read what is left of it':
    '本地状态数据已损坏并被隔离；如果其他副本也没有完整数据，可用“synod recover”读取剩余部分',
  'peers cannot fetch its state either: ': '其他副本也无法获取其状态数据：',
  'it was damaged, and was moved aside': '数据已损坏并被隔离',
  'the state on the disk was damaged, and was moved aside': '磁盘上的状态数据已损坏并被隔离',

  'suspect: ': '数据可疑：',
  'its log ends at write #, but the witness file says that write # was durable':
    '日志止于第 $1 次写入，但见证文件显示第 $2 次写入已持久化',
  'its log ends at write #, but replica # knows that write # was durable':
    '日志止于第 $1 次写入，但副本 $2 记录了第 $3 次写入已持久化',
  'a write of its log failed: ': '日志写入失败：',
  'the command of slot # is missing in its log, which says that it was chosen':
    '日志显示槽位 $1 已选定，却缺少其命令',
  'the reason is unknown, because # is damaged': '$1 已损坏，原因未知',
  'the replica may have forgotten votes, so it no longer votes. It rejoins the cluster by itself once the leader can reach a quorum of the other replicas':
    '投票记录可能丢失，已暂停投票。领导者与其余副本形成多数派后，该副本会自动重新加入',

  'removed: this replica has not been a member of its cluster since epoch #; shut it down once the other replicas have a leader in that epoch':
    '自纪元 $1 起已被移出集群；其他副本在该纪元选出领导者后，即可将其关闭',
  'its state is in doubt until a majority shares it; start all voters':
    '状态数据尚未得到多数派确认，请启动所有投票成员',
  'shutting down': '正在关闭',
  'stopped after an error; see the log for details': '因错误而停止，详情见运行日志',
  'the disk has not answered for several seconds': '磁盘已连续数秒无响应',
  'joining: it has no vote until the leader has promoted it': '正在加入，经领导者提升后才有投票权',
  'no leader is known': '尚未发现领导者',
  'too far behind for the logs of its peers; fetching a snapshot from one of them':
    '落后过多，无法通过日志追赶，正在从其他副本获取快照',
  'catching up from slot # to #': '正在从槽位 $1 追赶到 $2',
  'catching up': '正在追赶进度',
  'the leader does not hear this replica; check the network from here to its peer port':
    '领导者收不到该副本的消息，请检查该副本到领导者的副本间通信端口的网络',

  // Why a leader or a candidate gave up.
  'overtaken by ballot #': '被更高的提案编号 $1 取代',
  'a higher ballot was promised': '已承诺更高的提案编号',
  'it needs a snapshot': '需要获取快照',
  'its disk does not answer': '磁盘无响应',
  'it reaches no quorum': '无法连接多数派',
  'it may have forgotten votes': '投票记录可能丢失',
  'its successor did not take over': '继任者未能接任',
  'no quorum would promise': '未获得多数派的承诺',
  'the campaign found no quorum': '竞选未获得多数派支持',
  'the leader is silent': '领导者无响应',
  'the leader closed its connection': '领导者已断开连接',
  'heard a leader': '收到了领导者的消息',
  'epoch # begins': '纪元 $1 开始',

  '; ': '；',
};

const VALUE = String.raw`([^\s,;]+(?:, \d+)*)`;

const PATTERNS = Object.entries(PHRASES).map(([english, chinese]) => {
  const literal = english.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
  return [new RegExp(literal.replaceAll('#', VALUE), 'g'), chinese] as const;
});

export function reasonInChinese(reason: string): string {
  return PATTERNS.reduce((text, [english, chinese]) => text.replaceAll(english, chinese), reason);
}

const QUOTA_WORDS = new Map([
  ['the whole store', '整个存储'],
  [', ', '、'],
  [' and others', '等'],
]);

/** Translates the list of quotas in a warning. The text of a quoted prefix stays as it is. */
export function quotaNamesInChinese(names: string): string {
  return names.replaceAll(
    /"(?:\\.|[^"\\])*"|the whole store|, | and others/g,
    (part) => QUOTA_WORDS.get(part) ?? `“${part.slice(1, -1)}”`,
  );
}
