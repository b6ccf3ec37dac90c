/** Advice and Chinese translations for API errors, keyed by error `code`. */

export type Advice = readonly [english: string, chinese: string];

/** Advice for errors whose server message does not say what to do. */
export const ADVICE: ReadonlyMap<string, Advice> = new Map<string, Advice>([
  ['unauthorized', ['Enter a token to continue.', '请输入令牌后继续。']],
  [
    'forbidden',
    [
      'Use a token that may do this, or ask an administrator for the right.',
      '请改用有此权限的令牌，或向管理员申请权限。',
    ],
  ],
  [
    'no_answer',
    [
      'Check that the replica is running, or open the web UI at another replica.',
      '请确认副本正在运行，或改用其他副本的 Web UI。',
    ],
  ],
  [
    'connection_lost',
    [
      'Check that the replica is running, or open the web UI at another replica.',
      '请确认副本正在运行，或改用其他副本的 Web UI。',
    ],
  ],
  [
    'route_not_found',
    [
      'Open the web UI at a replica of a cluster, at /ui/.',
      '请通过任一副本的 /ui/ 路径访问 Web UI。',
    ],
  ],
  [
    'no_leader',
    [
      'Nothing was changed. Wait for an election, or bring back enough replicas for a quorum.',
      '未做任何更改。请等待选举结束，或恢复足够的副本以形成多数派。',
    ],
  ],
  ['removed', ['Nothing was changed.', '未做任何更改。请改用其他副本的 Web UI。']],
  [
    'disk_full',
    [
      'Delete keys or make room on the disks; writing starts again by itself.',
      '删除部分键或清理磁盘后，写入将自动恢复。',
    ],
  ],
  [
    'memory_full',
    [
      'Delete keys, or give the replicas more memory. Existing keys can still be written.',
      '请删除部分键，或为副本增加内存。已有的键仍可写入。',
    ],
  ],
  [
    'quota_exceeded',
    [
      'Delete keys there, or ask an administrator to raise the quota.',
      '请删除该范围内的部分键，或联系管理员调高配额。',
    ],
  ],
  [
    'condition_failed',
    [
      'Somebody else changed it meanwhile: read it again, then decide.',
      '数据已被其他客户端修改，请查看最新内容后再操作。',
    ],
  ],
  [
    'unknown',
    [
      'It may have been done. Look at the present state before you try again.',
      '操作可能已生效，请先确认当前状态再重试。',
    ],
  ],
  ['retryable', ['Nothing was changed. Try again.', '未做任何更改，请重试。']],
]);

export const IN_CHINESE: ReadonlyMap<string, string> = new Map([
  ['no_answer', '副本响应超时。'],
  ['connection_lost', '与副本的连接已中断。'],
  ['aborted', '请求已取消。'],
  ['wrong_answer', '收到的响应并非来自 Synod。'],
  ['invalid_key', '键无效。'],
  ['key_too_long', '键过长。'],
  ['invalid_parameter', '参数无效。'],
  ['invalid_condition', '条件无效。'],
  ['invalid_cursor', '分页游标已失效，请返回第一页。'],
  ['future_revision', '该修订号大于当前的最新修订号。'],
  ['invalid_json', '输入的内容无效。'],
  ['unauthorized', '需要有效的令牌。'],
  ['forbidden', '当前令牌没有执行此操作的权限。'],
  ['lease_expired', '租约不存在或已过期。'],
  ['lock_free', '该锁未被持有。'],
  ['key_not_found', '该键不存在。'],
  ['user_not_found', '该用户不存在。'],
  ['token_not_found', '该令牌不存在。'],
  ['slot_not_found', '日志中没有该槽位。'],
  ['route_not_found', '该地址不是 Synod 副本。'],
  ['transfer_refused', '领导者切换被拒绝。'],
  ['membership_refused', '成员变更被拒绝。'],
  ['access_refused', '访问控制变更被拒绝。'],
  ['token_exists', '同名令牌已存在。'],
  ['too_many_tokens', '令牌数量已达上限。'],
  ['destination_not_found', '该备份目标不存在。'],
  ['too_many_destinations', '备份目标数量已达上限，请先停用不再需要的目标。'],
  ['quota_not_found', '该配额不存在。'],
  ['too_many_quotas', '配额数量已达上限，请先删除不再需要的配额。'],
  ['level_too_low', '集群尚未启用该功能，请先完成升级。'],
  ['lock_held', '该锁已被其他客户端持有。'],
  ['not_a_number', '该值不是数字。'],
  [
    'wrong_type',
    '该值与键的类型不符：布尔值只能是 true 或 false，列表必须是 JSON，且不能写入空值、.inf 或 .nan。',
  ],
  ['compacted', '该历史版本已被压缩清理。'],
  ['condition_failed', '前置条件不满足。'],
  ['stale_fence', '锁的 Fence 编号已失效。'],
  ['guards_failed', '事务条件不满足。'],
  ['value_too_large', '值的大小超出上限。'],
  ['too_many_keys', '该操作涉及的键数量超出上限。'],
  ['transaction_too_large', '事务大小超出上限。'],
  ['result_too_large', '事务读取的数据量超出上限。'],
  ['too_many_requests', '该令牌的请求过于频繁，请稍后重试。'],
  ['internal', '副本内部错误。'],
  ['no_leader', '当前无领导者。'],
  ['overloaded', '副本负载过高。'],
  ['deadline', '请求超时，操作未执行。'],
  ['too_many_leases', '租约数量已达上限。'],
  ['too_stale', '该副本的数据落后过多。'],
  ['not_ready', '副本尚未就绪。'],
  ['removed', '该副本已被移出集群。'],
  ['closing', '副本正在关闭。'],
  ['disk_full', '磁盘即将写满。'],
  ['memory_full', '内存即将用尽。'],
  ['idempotency_full', '为重试而保存的响应已达上限，请稍后再试。'],
  ['timed_out', '请求超时，但仍可能生效。'],
  ['interrupted', '副本处理中断，结果未知，请求可能已生效。'],
  ['leader_lost', '领导者无响应，请求可能已生效。'],
  ['stepped_down', '领导者已卸任，请求仍可能生效。'],
]);
