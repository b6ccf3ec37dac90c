/**
 * What clients wrote to an old release. Most of it is applied differently at some later level:
 * stored responses, range deletes, renewals, queues of locks, owners of leases, and lists of names.
 */
import type { Sender } from '../../../../src/kv/access/access-operations.ts';
import { HASH_BYTES } from '../../../../src/kv/idempotency.ts';
import type { ClientCommand, Operation } from '../../../../src/kv/operation.ts';
import type { Level } from '../../../../src/paxos/cluster-level.ts';
import { markedContent, markedRevision } from '../clients/content.ts';
import { ADMIN } from '../clients/wallets.ts';
import type { StoreModel } from '../ghost/model/store-model.ts';
import type { Plan } from '../plan/plan.ts';
import type { Random } from '../random.ts';

export interface CommandSetting {
  readonly random: Random;
  readonly plan: Plan;
  readonly level: Level;
  /** The store after the slots that are chosen so far. */
  readonly model: StoreModel;
}

const TOKENS = ['old1', 'old2'];
const RULES = [{ allow: 'write', leases: true }] as const;

export function ttlsOf({ thinkMs, ttlsMs }: Plan): readonly number[] {
  return ttlsMs.length > 0 ? ttlsMs : [Math.ceil(thinkMs), Math.ceil(10 * thinkMs)];
}

/** What a leader adds to a batch by itself. `place` makes its id unique. */
export function leadersCommands(
  { level, model, plan }: CommandSetting,
  place: number,
): ClientCommand[] {
  const isDue = level >= 2 && plan.tokensEveryMs > 0 && model.access.state.isOn === undefined;
  return isDue
    ? [
        {
          id: place.toString(16).padStart(16, '0').padStart(32, 'f'),
          operation: { type: 'accessBegin' },
        },
      ]
    : [];
}

/** `number` identifies the write (clients/content.ts). */
export function drawCommand(setting: CommandSetting, number: number): ClientCommand {
  const { level, model, plan, random } = setting;
  const id = number.toString(16).padStart(32, '0');
  const { tokens } = model.access.state;
  const hasAccess = level >= 2 && plan.tokensEveryMs > 0;
  const operation = drawOperation(setting, number);
  const name = random.pick(TOKENS);
  const [issuedRevision] = tokens.get(name)?.ends.keys() ?? [];
  const isOfToken = operation.type === 'leaseGrant' && issuedRevision !== undefined;
  const by: Sender | undefined = isOfToken ? { name, issuedRevision } : ADMIN;
  const key = `old request ${random.chance(0.2) ? number - 1 : number}`;
  const isKeyed = random.chance(0.4) && operation.type !== 'lockAcquire';
  const idempotency = isKeyed ? { key, hash: new Uint8Array(HASH_BYTES) } : undefined;
  return { id, operation, idempotency, by: hasAccess ? by : undefined };
}

function drawOperation({ level, model, plan, random }: CommandSetting, number: number): Operation {
  const key = `k${random.between(1, plan.keys)}`;
  const { revision } = model;
  const put = {
    type: 'put',
    key,
    ...markedContent(number, random.pick([0, 3, 60])),
    prev: true,
  } as const;
  const [ttlMs, waitMs] = [random.pick(ttlsOf(plan)), random.pick(ttlsOf(plan))];
  const [lease, token] = [random.between(1, 3), random.pick(TOKENS)];
  const hash = number.toString(16).padStart(32, '0').padStart(64, 'f');
  // A compare-and-set fails if an earlier slot has made one revision more or less.
  const seen = model.itemAt(key, revision)?.revision;
  const swap = { ...put, condition: seen ? { ifMatch: [seen] } : { ifNoneMatch: '*' as const } };
  const wait = { type: 'lockAcquire', name: 'l1', ttlMs, waitMs } as const;
  const operations: Operation[] = [
    put,
    put,
    swap,
    swap,
    swap,
    { ...put, condition: { ifMatch: [revision + 1] } },
    { ...put, lifetime: { type: 'lease', lease } },
    { ...put, lifetime: { type: 'ttl', ttlMs } },
    { type: 'delete', key, prev: true, condition: { ifNoneMatch: [markedRevision(number)] } },
    { type: 'deleteRange', prefix: 'k' },
    { type: 'leaseGrant', ttlMs },
    { type: 'leaseGrant', ttlMs },
    { type: 'leaseRenew', lease },
    { type: 'leaseRenew', lease },
    { type: 'leaseRevoke', lease },
    wait,
    wait,
    wait,
  ];
  if (level >= 2 && plan.tokensEveryMs > 0) {
    const create = { type: 'tokenCreate', name: token, hash, rules: RULES } as const;
    operations.push(create, create, { type: 'tokenDelete', name: token });
  }
  if (level >= 3 && plan.extendedClients > 0)
    operations.push({ type: 'compact', revision: random.between(0, revision) });
  if (level >= 6 && plan.quotasEveryMs !== undefined)
    operations.push({ type: 'quotaSet', prefix: 'k', maxKeys: plan.keys });
  return random.pick(operations);
}
