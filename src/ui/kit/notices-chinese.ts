/** The Chinese text of each code in notices/catalogue.ts, with the same values. */
import type { NoticeCode } from '../../notices/notice.ts';

export const CHINESE: Readonly<Record<NoticeCode, string>> = {
  // Not ready: before the replica belongs to a cluster.
  awaiting_members:
    '集群尚未创建：正在等待副本 {replicas}。如果集群已存在，请用“synod members add”添加该副本',
  awaiting_versions:
    '集群尚未创建：正在等待副本 {replicas}（{peerUrls}）的版本信息；请确认该副本能访问上述地址',
  awaiting_founder: '正在等待副本 {replica} 创建集群，详情见其 /v1/cluster 或 /readyz',
  awaiting_admission:
    '数据目录为空且 mayFound 已关闭，该副本正在等待现有集群接纳。如果是新副本，请用“synod members add”添加。如果多数副本都丢失了数据，则不会自动替换：请按照“docs/guide/backup.md”从备份还原或恢复集群',
  data_missing:
    '数据目录为空，但该副本属于集群 {clusterId}，因此不会创建新集群，而是等待原集群。如果磁盘未挂载，请挂载后重启副本。如果多数副本都丢失了数据，请按照“docs/guide/backup.md”从备份还原或恢复集群。如果确实要创建空集群，请在每台机器上删除 {file} 并重启副本',
  awaiting_rejoin:
    '该成员的数据目录已丢失。只要领导者开启了 autoRejoin，且已追平日志的其他投票成员构成多数派，它就会自动重新加入。如果被拒绝（例如磁盘已满），原因见领导者的日志。如果多数副本都丢失了数据，则不会自动替换：请按照“docs/guide/backup.md”从备份还原或恢复集群',
  refused_until_added:
    '集群 {clusterId} 的副本 {replica} 拒绝该副本加入：{cause}。请用“synod members add”将其作为新副本添加',
  refused_until_replaced:
    '集群 {clusterId} 的副本 {replica} 拒绝该副本加入：{cause}。如果它已被移出集群，请将其作为新副本添加。要用这个空副本替换原副本，请运行：{command}',

  // Not ready: while it starts, or repairs its data.
  opening: '正在打开日志和状态数据',
  awaiting_disk_space:
    '磁盘已满，副本已停止工作。请在数据目录所在的磁盘上释放空间或 inode，之后它会自行恢复',
  checking_state: '正在校验磁盘上的状态数据',
  installing_snapshot: '正在从已下载的快照重启',
  diverged: '数据与集群不一致，正在隔离本地数据',
  replacing_state: '状态数据损坏或有误，正在从其他副本重新获取',
  fetching_first_state: '正在加入纪元 {epoch}；正在从其他副本获取状态数据',
  missed_epoch: '离线期间集群已进入纪元 {epoch}；正在从其他副本获取状态数据',
  missing_base:
    '状态数据止于槽位 {slot}，但在槽位 {base} 安装（或出现分歧）的状态数据已丢失；正在从其他副本获取状态数据',
  missing_slots:
    '状态数据止于槽位 {slot}，但日志从槽位 {floor} 之后才开始；正在从其他副本获取状态数据',

  // Not ready: while it takes over the data of an old version.
  conversion_needs_disk:
    '转换旧格式的数据需要 {diskMiB} MiB 磁盘空间。数据未作任何改动。请再释放 {moreMiB} MiB（含副本始终预留的空间），之后会自动继续',
  conversion_needs_memory:
    '转换旧格式的数据需要 {memoryMiB} MiB 键内存，但目前只有 {keyMemoryMiB} MiB。数据未作任何改动。请增加内存后重启',
  upgrade_waits:
    '集群版本太旧，无法滚动升级。副本 {replicas} 中还需有 {missing} 个能把数据转换到 {version} 版本，在此之前本副本不会改动数据。可以让所有副本都以此版本启动：服务会暂停，之后只能靠备份回退。若不能暂停，请在本机重新启动旧版本，先升级到 0.8.0，运行 "synod upgrade finish"，并等待迁移全部结束。如果其中某个副本已在运行此版本，它的日志会说明还缺什么。如果仍保有数据的副本太少，请使用 "synod recover"',
  converting: '正在转换旧格式的数据：已完成 {percent}%',
  raising_level: '集群仍处于旧的级别 {level}，下一任领导者会提升级别',

  // Not ready: while it runs.
  removed: '自纪元 {epoch} 起已被移出集群；其他副本在该纪元选出领导者后，即可将其关闭',
  suspect:
    '数据可疑：{cause}；投票记录可能丢失，已暂停投票。领导者与其余副本形成多数派后，该副本会自动重新加入',
  joining: '正在加入，经领导者提升后才有投票权',
  in_doubt: '状态数据尚未得到多数派确认，请启动所有投票成员',
  closing: '正在关闭',
  stopped: '因错误而停止，详情见运行日志',
  disk_hung: '磁盘已连续数秒无响应',
  quorum_disks_hung: '副本 {replicas} 的磁盘已连续数秒无响应，能够写入的投票成员不足',
  no_leader: '尚未发现领导者',
  too_far_behind: '落后过多，无法通过日志追赶，正在从其他副本获取快照',
  catching_up: '正在从槽位 {slot} 追赶到 {goal}',
  behind: '正在追赶进度',
  report_missing: '能收到它的消息，但它不响应其他副本的请求，请检查通往其副本间通信端口的网络',
  access_required:
    '其他主机可以访问该副本，而集群未开启访问控制，因此该副本拒绝没有令牌的请求。请开启访问控制，或将 listen.client.open 设为 true 并重启',
  unheard: '领导者收不到该副本的消息，请检查该副本到领导者的副本间通信端口的网络',

  // Warnings: the cluster.
  voters_missing: '无响应的投票成员：{silent}；无法投票的成员：{suspect}；还可容忍 {spare} 个故障',
  upgrade_ready:
    '升级尚未完成：所有副本均已更新到新版本，但集群尚未启用新功能（当前级别 {level}，最新级别 {newest}）',
  upgrade_blocked:
    '升级尚未完成（当前级别 {level}，最新级别 {newest}）。{cause}，然后运行“synod upgrade finish”',
  read_lease_missing:
    '副本 {replica} 长时间未持有读租约，每次切换领导者时都可能阻塞写入。请确认其正在运行，且磁盘和网络延迟远小于租约时长',
  state_differs: '状态数据与副本 {replicas} 不一致（槽位 {slots}）',
  log_forked:
    '副本 {replica} 的日志与副本 {replicas} 不一致；双方都可能含有已确认的写入，请勿删除任何数据目录，并启动所有投票成员',
  diverged_data_kept:
    '副本 {replica} 曾与集群不一致，{folder} 中可能有集群缺失的已确认写入；请先用“synod recover --dir”读取该目录，再将其移走或删除',
  directory_outdated:
    '副本 {replica} 的数据目录已过时，其他副本不再接受它的消息。请改用最新的数据目录启动，或以空目录启动后运行“synod members replace”',
  backup_overdue:
    '备份已中断。请确认“synod backup”仍在运行，并查看其日志。最近一次成功备份的时间为 {time}',
  backup_in_future:
    '最近一次备份的时间（{time}）晚于当前时间，无法判断其新旧。请检查各副本的时钟，并运行“synod backup”',
  destination_overdue:
    '发往 {destination} 的备份已中断，最近一次成功备份的时间为 {time}。请确认“synod backup”仍在运行，并查看其日志；若是有意停止，请运行“synod backup retire”',
  destination_failing:
    '自 {time} 首次尝试以来，发往 {destination} 的备份从未成功。请查看“synod backup”的日志；若目标有误，请运行“synod backup retire”',
  destination_in_future:
    '{destination} 最近一次备份的时间（{time}）晚于当前时间，在下次备份前无法判断其新旧。请检查各副本的时钟',
  backup_missing: '集群还原后尚未备份，请运行“synod backup”',
  replica_not_ready: '副本 {replica} 尚未就绪：{causes}',

  // Warnings: resources.
  disk_low: '磁盘空间不足：剩余空间已低于软水位线',
  disk_full:
    '磁盘即将写满：剩余空间已低于硬水位线。如果多数派需要该副本，新增数据的写入将被拒绝，删除不受影响',
  disk_slow:
    '副本 {replica} 的磁盘延迟过高，已拖慢写入。请换用更快的磁盘，或避免与其他程序共用磁盘',
  processor_slow:
    '副本 {replica} 的 CPU 资源不足，进程频繁卡顿。请增加 CPU 配额或降低请求量，并检查主机是否在使用 swap',
  memory_low:
    '存放键的内存不足，接近用尽时将无法新建键。请删除部分键，或增加内存（limits.memoryBytes）后重启副本',
  memory_full:
    '存放键的内存即将用尽，该副本参与投票期间无法新建键。请删除部分键，或增加内存（limits.memoryBytes）后重启副本',
  response_memory_low:
    '用于保存幂等响应的内存不足，带有新 Idempotency-Key 的赋值和自增请求将被拒绝。请等待旧响应过期，或增加内存（limits.memoryBytes）后重启副本',
  response_memory_full:
    '用于保存幂等响应的内存已用尽，带有新 Idempotency-Key 的写入都将被拒绝。请等待旧响应过期，或增加内存（limits.memoryBytes）后重启副本',
  limit_reached: '副本 {replica} 已达到 {limit} 上限（{ports} 端口），正在拒绝客户端：{detail}',
  history_limited:
    '历史记录已达到 {setting} 的上限，可撤销的时间范围不足 timing.historyMs 的一半。请用“synod load”找出写入方并限制其速率，或调高该上限',
  history_lacks_disk:
    '为释放磁盘空间，部分历史记录已被丢弃，可撤销的时间范围不足 timing.historyMs 的一半。请为该副本扩容磁盘',
  history_lacks_memory:
    '为释放内存，部分历史记录已被丢弃，可撤销的时间范围不足 timing.historyMs 的一半。请调高 limits.memoryBytes',
  quotas_nearly_full:
    '以下配额的用量已达到或超过 {percent}%：{prefixes}（总计 {count} 项）。请删除部分键，或调高上限',

  // Warnings: settings.
  settings_invalid: '配置已变得无效，该副本将无法再次启动：{detail}',
  restart_needed: '{settings} 已更改，重启该副本后生效',
  members_ignored:
    '配置项 members 仅用于创建集群，现已被忽略，且与已保存的成员 {replicas}（{peerUrls}）不一致。如果成员地址已变更，请参阅“docs/guide/backup.md”',
  setting_exceeds_memory:
    '{setting} 超过了内存上限（{limitMiB} MiB）的四分之一，可能导致内存超限。请调低或删除该配置项',
  memory_limit_too_high:
    'limits.memoryBytes 为 {limitMiB} MiB，但系统只允许 {allowedMiB} MiB，副本可能被强制终止。请调低或删除该配置项',
  heap_too_large:
    'Node 按 {assumedMiB} MiB 内存设定了堆大小，可能超出 {limitMiB} MiB 的上限。请将上限设在副本自身的 cgroup 上，或在启动时设置 NODE_OPTIONS="{nodeOptions}"',

  // Warnings: access and certificates.
  port_open:
    '其他主机可以访问 {name} 端口（{port}），而该端口缺少保护，数据可能被窃取或篡改。请设置 {settings}',
  access_off:
    '该副本配置了管理员令牌，但访问控制已被管理员关闭，客户端无需令牌即可访问。可通过 PUT /v1/access 发送 {"enabled":true} 重新开启',
  token_expiring: '令牌“{name}”仍在使用，但即将过期。请轮换密钥并设置过渡期，再让客户端换用新密钥',
  old_secret_expiring: '令牌“{name}”的旧密钥仍在使用，但即将过期。请尽快让客户端换用新密钥',
  token_expired: '令牌“{name}”已过期，客户端的请求正被拒绝。请轮换密钥，再让客户端换用新密钥',
  old_secret_expired: '令牌“{name}”的旧密钥已过期，客户端的请求正被拒绝。请让客户端换用新密钥',
  certificate_expiring: '{setting}：{file} 中的证书（{subject}）将于 {time} 过期，请及时更换',
  certificate_expired: '{setting}：{file} 中的证书（{subject}）已于 {time} 过期，请更换',
  certificate_not_yet_valid:
    '{setting}：{file} 中的证书（{subject}）要到 {time} 才生效。请等待，或校准本机时钟',
  certificate_wrong_host:
    '{setting}：{file} 中的证书签发给 {names}，但连接使用的是 {host}。请为该名称重新签发证书',
  certificate_without_alt_name:
    '{setting}：{file} 中的证书只在通用名称中包含 {host}，etcdctl 和浏览器不会接受。请签发带有 subjectAltName 的证书',
  certificate_without_issuer:
    '{setting}：{file} 中的第一张证书由 {issuer} 签发，但文件中缺少该 CA 的证书，请将其追加到文件末尾',
  certificate_refused: '{setting} 中的证书无法通过 TLS 握手：{detail}',
  client_certificate_expiring:
    '{subject} 的客户端证书将于 {time} 过期。请续期，并让客户端加载新证书',
  client_certificate_expired:
    '{subject} 的客户端证书已于 {time} 过期。请续期，并让客户端加载新证书',
  jwt_keys_unavailable: '无法加载签发方 {issuer} 的公钥：{detail}。仍然有效的已知公钥：{keys} 个',
  jwt_not_reloaded: '无法加载新的 JWT 配置，在下次 SIGHUP 之前仍使用原有的签发方和规则：{detail}',
  jwt_unused:
    '已配置 jwt.issuers，但访问控制未开启，客户端无需 JWT 或令牌即可访问。请设置 adminTokenFile，或重新开启访问控制',
  secret_not_reloaded: '无法加载新的集群密钥，仍在使用原密钥：{detail}',
  certificate_not_reloaded: '无法加载新证书，仍在使用原证书：{detail}',

  // Warnings: peers.
  peer_old_secret: '副本 {replicas} 仍在使用旧的集群密钥，请为其设置新密钥',
  peer_other_secret: '对端（{peer}）的集群密钥不同。请让所有副本使用同一个密钥',
  peer_other_version: '对端（{peer}）的版本不兼容。请升级较旧的副本',
  peer_other_cluster: '对端（{peer}）属于其他集群。请检查其数据目录和各成员的地址',
  peer_unexpected: '对端（{peer}）不是预期的副本。请检查各成员的地址',
  peer_needs_tls: '对端（{peer}）只接受 TLS 连接。请将其 peerUrl 改为以 https:// 开头',
  peer_refuses_certificate:
    '对端（{peer}）拒绝了该副本的证书。请检查本机的 tls.peer.certFile 和对端的 tls.peer.caFile',
  peer_connection_failed: '无法与对端（{peer}）建立连接：{detail}',

  // Warnings about a change of members or leader.
  member_disk_low: '副本 {replica} 的磁盘即将写满',
  member_other_version: '副本 {replica} 的版本为 {version}，而领导者为 {leaderVersion}',
  member_clock_differs: '副本 {replica} 的时钟与领导者相差 {seconds} 秒',
  leader_leaves: '副本 {replica} 是当前领导者，变更后将重新选举',
  quorum_disks_full: '副本 {replicas} 的磁盘已满，新增数据的写入将被拒绝',
  no_spare_for_writes: '任一投票成员故障都会导致集群停止服务',
  no_spare_for_elections: '任一投票成员故障都会导致无法选出新的领导者',
  change_stalls_writes:
    '副本 {replicas} 开启了读租约但未跟随领导者，本次变更最多会阻塞写入 {stallMs} 毫秒',
  priority_without_vote: '副本 {replica} 没有投票权，其优先级要在提升为投票成员后才生效',
  priority_undoes_transfer:
    '副本 {preferred} 的优先级更高，只要状态正常就会从副本 {replica} 接管领导权。如需避免，请运行“synod members priority {replica} {priority}”',
  already_leader: '副本 {replica} 已经是领导者',
  successor_unreachable: '当前副本无法连接副本 {replica}，切换可能失败',
  member_down: '副本 {replica} 无响应。请启动它，或将其从成员列表中删除',

  // Refusals of a change of members or leader.
  member_silent:
    '副本 {replica} 在 {peerUrl} 无响应。请确认它以该编号在此地址运行，且协议版本和集群密钥与本集群一致',
  cluster_would_stop:
    '集群将无法工作：投票成员 {voters} 中需有 {needed} 个在线，而领导者能连接的是：{reachable}',
  change_overtaken: '另一项成员变更已先行生效，请重试',
  membership_invalid: '变更后的成员配置无效：{detail}',
  not_a_member: '副本 {replica} 不是集群成员',
  already_member: '副本 {replica} 已经是集群成员',
  already_voter: '副本 {replica} 已经是投票成员',
  already_replacing: '副本 {by} 已在替换副本 {replica}',
  already_at_address: '副本 {replica} 已在使用该地址',
  already_at_level: '集群已处于级别 {level}',
  nothing_to_replace: '副本 {replica} 的数据目录仍在，无需替换',
  client_url_shared: '副本 {replicas} 的 clientUrl 将会重复，请为每个副本使用不同的地址',
  directory_unknown: '副本 {replica} 无响应，无法确认其数据目录',
  directory_superseded: '副本 {replica} 已使用另一个数据目录（{incarnation}）加入集群',
  directory_not_moved: '新地址上的副本没有使用副本 {replica} 的数据目录',
  member_other_cluster:
    '副本 {replica} 属于集群 {otherClusterId}，而非 {clusterId}。请以空的数据目录启动它',
  member_disk_full: '副本 {replica} 的磁盘已满，请先清理磁盘',
  member_too_old:
    '副本 {replica} 的版本 {version} 不支持本集群的级别 {level}。请为其安装 {neededVersion} 或更高版本',
  member_suspect: '副本 {replica} 的投票记录可能丢失。请等待它重新加入，或将其替换',
  member_unreachable: '领导者无法连接副本 {replica}',
  member_behind: '副本 {replica} 落后 {lag} 个槽位，落后不超过 {maxLag} 个时才能成为投票成员',
  versions_unknown: '副本 {replicas} 无响应，无法确认其版本。请启动它，或将其移出集群',
  versions_too_old: '副本 {replicas} 的版本为 {versions}，请先升级到 {neededVersion} 或更高版本',
  read_lease_too_short: '{lengthMs} 毫秒的读租约过短，至少需要 {minMs} 毫秒',
  read_lease_too_long:
    '{lengthMs} 毫秒的读租约超过了 {maxMs} 毫秒的上限，该成员故障时可能导致所有写入超时。请缩短租约，或调高 timing.requestMs',
  not_joined: '当前副本尚未加入集群',
  not_a_voter: '副本 {replica} 不是投票成员，不能担任领导者',
  successor_suspect: '副本 {replica} 的投票记录可能丢失，重新加入集群前不能投票或担任领导者',
  successor_disk_hung: '副本 {replica} 的磁盘未能及时响应。请检查该磁盘，或选择其他副本',
  successor_behind: '副本 {replica} 需要获取快照。请等待它追平进度，或选择其他副本',
  election_impossible:
    '选举需要 {needed} 个投票成员，但只有 {able} 个能够参与，切换后集群将没有领导者。请先恢复“synod health”列出的副本',
  transfer_timed_out: '副本 {replica} 未能及时接任',

  // Refusals of access.
  right_missing: '缺少的权限是“{right}”',
  token_unchecked: '该副本已被移出集群或与集群失去联系，无法验证令牌。请改用其他副本',
  jwt_expired: 'JWT 已过期。请向签发方获取新的 JWT',
  access_must_stay:
    '其他主机可以访问该副本，因此不能关闭访问控制。如果允许它们读写全部数据，请先将每个副本的 listen.client.open 设为 true 并重启',
  admin_token_missing: '该副本没有管理员令牌。请先设置 adminTokenFile 或 SYNOD_ADMIN_TOKEN 并重启',

  // Events, causes and notes.
  stranger: '副本 {replica} 不是集群成员',
  directory_lost:
    '副本 {replica} 已使用另一个数据目录加入集群，而当前目录为空或属于其他副本。请恢复原数据目录，或用新成员替换副本 {replica}',
  rejoining_without_data:
    '数据目录已过时：副本 {replica} 在纪元 {epoch} 使用的是另一个目录。该副本将重新加入集群，旧数据保留在 {folder}，需手动删除',
  rejoin_refused: '副本 {replica} 无法重新加入：{cause}',
  rejoin_lacks_voters:
    '法定人数需要 {needed} 个投票成员，但只有 {able} 个有响应。请启动其余成员；如果法定人数要求全部投票成员，请运行“synod members replace”',
  address_unreached:
    '尚无其他副本通过成员地址连接到该进程。请启动其他副本；如果地址已变更，请运行“synod members move”；如果该数据目录是复制品，请停止该进程',
  divergence_found: '数据不一致：{cause}；已隔离本地数据，正在从其他副本获取状态数据',
  log_differs_from_leader: '日志在槽位 {slot} 与领导者不同',
  log_differs_from_majority: '日志在槽位 {slot} 与副本 {replica} 不同，而多数派持有后者的历史',
  log_differs_from_snapshot: '日志在槽位 {slot} 与其他副本的快照不同',
  log_behind_witness: '日志止于第 {sequence} 次写入，但见证文件显示第 {witnessed} 次写入已持久化',
  log_behind_peer:
    '日志止于第 {sequence} 次写入，但副本 {replica} 记录了第 {witnessed} 次写入已持久化',
  log_write_failed: '日志写入失败：{detail}',
  log_lacks_command: '日志显示槽位 {slot} 已选定，却缺少其命令',
  log_damaged: '日志已损坏：{detail}',
  cause_unreadable: '{file} 已损坏，原因未知',
  state_unreadable: '状态数据无法读取：{detail}',
  state_set_aside: '磁盘上的状态数据已损坏并被隔离',
  state_salvageable:
    '本地状态数据已损坏并被隔离；如果其他副本也没有完整数据，可用“synod recover”读取剩余部分',
  state_not_offered: '其他副本也无法获取其状态数据：{cause}',
  other: '{detail}',

  // Alarms about a peer.
  other_history: '该副本在槽位 {slot} 的历史与本副本不同；是否有磁盘被回退到了旧的备份？',
  foreign_ballot: '该副本使用了其他副本的提案编号',
  ballot_too_high: '提案编号的轮次 {round} 超前过多',
  invalid_accept: '该副本发送了无效的 accept 消息：{detail}',

  // Why a replica's role changed.
  leader_heard: '收到了领导者的消息',
  leader_silent: '领导者无响应',
  leader_disconnected: '领导者已断开连接',
  campaign_started: '开始竞选',
  campaign_won: '已获得多数派的承诺',
  campaign_unwanted: '未获得多数派的承诺',
  campaign_timed_out: '竞选未获得多数派支持',
  overtaken: '被更高的提案编号 {ballot} 取代',
  higher_promise: '已承诺更高的提案编号',
  snapshot_needed: '需要获取快照',
  own_disk_silent: '磁盘无响应',
  quorum_lost: '无法连接多数派',
  votes_forgotten: '投票记录可能丢失',
  handover_failed: '继任者未能接任',
  epoch_began: '纪元 {epoch} 开始',
};
