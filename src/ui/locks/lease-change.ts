/** Lease and lock operations: the request and the user-facing description of each. */
import { durationMs } from '../../client/duration.ts';
import type { Call } from '../../client/routes/call.ts';
import { type LeaseJson, LEASES, type LockJson, LOCKS } from '../../client/routes/leases.ts';
import { unreachable } from '../../runtime/assert.ts';
import { texts } from '../app/language.ts';
import { durationText } from '../kit/clock.ts';

export type LeaseChange =
  | { readonly type: 'grant' }
  | { readonly type: 'renew' | 'end'; readonly lease: LeaseJson }
  | { readonly type: 'acquire'; readonly name: string }
  | { readonly type: 'release'; readonly lock: LockJson };

/** The fields that the UI reads from responses to lease and lock operations. */
export interface ChangeResult {
  readonly id?: string;
  readonly deleted?: number;
  readonly fence?: number;
}

interface Words {
  readonly title: string;
  readonly effect: string;
  readonly done: (result: ChangeResult) => string;
}

const TEXT = texts(
  {
    grant: (): Words => ({
      title: 'Create a lease',
      effect:
        'The lease ends after this time unless it is renewed. The web UI does not renew it by itself.',
      done: (result) => `Lease ${result.id} was created.`,
    }),
    renew: ({ id, ttl }: LeaseJson): Words => ({
      title: `Renew lease ${id}`,
      effect: `The lease gets its full ${durationText(durationMs(ttl))} again.`,
      done: () => `Lease ${id} was renewed.`,
    }),
    end: ({ id, lock }: LeaseJson): Words => ({
      title: `End lease ${id}`,
      effect: `This deletes all keys of the lease, and releases ${lock === undefined ? 'any lock that it holds' : `the lock “${lock}”`}. Its owner can no longer renew it.`,
      done: (result) => `Lease ${id} has ended. Keys deleted: ${result.deleted}.`,
    }),
    acquire: (name: string): Words => ({
      title: `Acquire ${name}`,
      effect:
        'No other client gets the lock until this time is over or the lock is released. The web UI does not renew it by itself.',
      done: (result) => `You hold “${name}” with fence ${result.fence}.`,
    }),
    release: ({ fence, name }: LockJson): Words => ({
      title: `Release ${name}`,
      effect: `This takes the lock from its holder and deletes the keys of its lease. The next client in the queue gets the lock. The holder may still be working, but writes with fence ${fence} are refused.`,
      done: () => `“${name}” was released.`,
    }),
  },
  {
    grant: () => ({
      title: '创建租约',
      effect: '租约到期前若未续期，将自动失效。Web UI 不会自动续期。',
      done: (result) => `已创建租约 ${result.id}。`,
    }),
    renew: ({ id, ttl }) => ({
      title: `为租约 ${id} 续期`,
      effect: `租约的剩余时间将重置为 ${durationText(durationMs(ttl))}。`,
      done: () => `租约 ${id} 已续期。`,
    }),
    end: ({ id, lock }) => ({
      title: `终止租约 ${id}`,
      effect: `此操作将删除该租约关联的所有键，并释放${lock === undefined ? '其持有的锁（如有）' : `锁“${lock}”`}。持有者将无法再续期。`,
      done: (result) => `租约 ${id} 已终止，共删除 ${result.deleted} 个键。`,
    }),
    acquire: (name) => ({
      title: `获取锁 ${name}`,
      effect: '锁到期或释放前，其他客户端无法获取。Web UI 不会自动续期。',
      done: (result) => `已获取锁“${name}”，Fence 编号为 ${result.fence}。`,
    }),
    release: ({ fence, name }) => ({
      title: `释放锁 ${name}`,
      effect: `此操作将强制释放锁，并删除其租约关联的键，锁会交给下一个排队的客户端。原持有者可能仍在运行，但携带 Fence 编号 ${fence} 的写入都会被拒绝。`,
      done: () => `已释放锁“${name}”。`,
    }),
  },
);

export function wordsOf(change: LeaseChange): Words {
  const text = TEXT.value;
  switch (change.type) {
    case 'grant':
      return text.grant();
    case 'renew':
    case 'end':
      return text[change.type](change.lease);
    case 'acquire':
      return text.acquire(change.name);
    case 'release':
      return text.release(change.lock);
    default:
      return unreachable(change);
  }
}

export function requestOf(
  change: LeaseChange,
  ttl: string,
  note: string | undefined,
): Call<ChangeResult> {
  switch (change.type) {
    case 'grant':
      return LEASES.grant(ttl, { note });
    case 'renew':
      return LEASES.keepAlive(change.lease.id, { note });
    case 'end':
      return LEASES.revoke(change.lease.id, { note });
    case 'acquire':
      return LOCKS.acquire(change.name, ttl, { note });
    case 'release':
      // Pass the fencing token that the user saw, so we never release a newer holder's lock.
      return LOCKS.release({ name: change.lock.name, number: change.lock.fence }, { note });
    default:
      return unreachable(change);
  }
}
