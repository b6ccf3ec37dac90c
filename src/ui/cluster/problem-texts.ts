/** What to do about a problem, and what it is in Chinese, by the `code` of the API. */

export type Advice = readonly [english: string, chinese: string];

/** Where the replica's own words do not say it. */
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
      '请检查副本是否在运行，或在另一个副本上打开 Web UI。',
    ],
  ],
  [
    'connection_lost',
    [
      'Check that the replica is running, or open the web UI at another replica.',
      '请检查副本是否在运行，或在另一个副本上打开 Web UI。',
    ],
  ],
  [
    'route_not_found',
    [
      'Open the web UI at a replica of a cluster, at /ui/.',
      '请在集群某个副本的 /ui/ 地址打开 Web UI。',
    ],
  ],
  [
    'no_leader',
    [
      'Nothing was changed. Wait for an election, or bring back enough replicas for a quorum.',
      '未做任何更改。请等待选举结束，或恢复足够的副本以形成多数派。',
    ],
  ],
  [
    'disk_full',
    [
      'Delete keys or make room on the disks; writing starts again by itself.',
      '请删除一些键或腾出磁盘空间，之后写入会自动恢复。',
    ],
  ],
  [
    'memory_full',
    [
      'Delete keys, or give the replicas more memory. Existing keys can still be written.',
      '请删除一些键，或为副本增加内存。已有的键仍可写入。',
    ],
  ],
  [
    'condition_failed',
    [
      'Somebody else changed it meanwhile: read it again, then decide.',
      '其间有人修改过它：请重新读取后再决定。',
    ],
  ],
  [
    'unknown',
    [
      'It may have been done. Look at the present state before you try again.',
      '操作可能已经完成。重试前请先查看当前状态。',
    ],
  ],
  ['retryable', ['Nothing was changed. Try again.', '未做任何更改，请重试。']],
]);

export const IN_CHINESE: ReadonlyMap<string, string> = new Map([
  ['no_answer', '副本没有在规定时间内响应。'],
  ['connection_lost', '与副本的连接已中断。'],
  ['aborted', '请求已取消。'],
  ['wrong_answer', '收到的响应并非来自 Synod。'],
  ['invalid_key', '键无效。'],
  ['key_too_long', '键过长。'],
  ['invalid_parameter', '某个参数无效。'],
  ['invalid_condition', '条件无效。'],
  ['invalid_cursor', '该列表位置已失效，请从头列出。'],
  ['future_revision', '存储尚未到达该修订号。'],
  ['invalid_json', '输入的内容无效。'],
  ['unauthorized', '需要有效的令牌。'],
  ['forbidden', '当前令牌没有执行此操作的权限。'],
  ['lease_expired', '租约不存在或已过期。'],
  ['lock_free', '没有客户端持有该锁。'],
  ['key_not_found', '该键不存在。'],
  ['token_not_found', '该令牌不存在。'],
  ['slot_not_found', '日志中没有该槽位。'],
  ['route_not_found', '该地址上没有 Synod 副本。'],
  ['transfer_refused', '领导权未移交。'],
  ['membership_refused', '成员未变更。'],
  ['access_refused', '访问控制未变更。'],
  ['token_exists', '同名令牌已存在。'],
  ['too_many_tokens', '令牌数量已达上限。'],
  ['lock_held', '该锁由另一个客户端持有。'],
  ['not_a_number', '该值不是数字。'],
  ['compacted', '这部分历史已不再保留。'],
  ['condition_failed', '条件不成立。'],
  ['stale_fence', '锁的围栏号已过时。'],
  ['guards_failed', '事务的某个条件不成立。'],
  ['value_too_large', '值过大。'],
  ['too_many_keys', '该操作会更改过多的键。'],
  ['transaction_too_large', '事务过大。'],
  ['result_too_large', '事务读取的内容过多。'],
  ['too_many_requests', '该令牌发送的请求过多，请稍后重试。'],
  ['internal', '副本处理请求时出错。'],
  ['no_leader', '目前没有已知的领导者。'],
  ['overloaded', '副本负载过高。'],
  ['deadline', '请求超时，尚未执行任何操作。'],
  ['too_many_leases', '租约数量已达上限。'],
  ['too_stale', '该副本的数据过旧。'],
  ['not_ready', '副本尚未就绪。'],
  ['removed', '该副本已不是集群成员。'],
  ['closing', '副本正在关闭。'],
  ['disk_full', '磁盘即将写满。'],
  ['memory_full', '内存即将用尽。'],
  ['timed_out', '请求超时，但仍可能生效。'],
  ['interrupted', '副本在得知结果之前被中断，请求可能已生效。'],
  ['leader_lost', '领导者没有响应，请求可能已生效。'],
  ['stepped_down', '领导者已退位，请求仍可能生效。'],
]);
