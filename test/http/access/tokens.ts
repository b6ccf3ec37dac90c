/** Turns access control on in a memory replica, and gives it tokens. */
import { createHash } from 'node:crypto';
import { ADMIN, type Rules } from '../../../src/kv/access/rules.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import type { MemoryReplica } from '../memory-replica.ts';

const BY_ADMIN = { deadlineMs: 1000, by: { name: ADMIN } };

/** As the admin. Resolves when it was applied. */
export function order(replica: MemoryReplica, operation: Operation): Promise<void> {
  return new Promise((resolve) => {
    replica.write(operation, BY_ADMIN, () => resolve());
  });
}

export function turnOn(replica: MemoryReplica): Promise<void> {
  return order(replica, { type: 'accessSwitch', isOn: true });
}

/** The text of the token. */
export function textOf(name: string): string {
  return `synod_${name}_c2VjcmV0`;
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

export function creationOf(name: string, rules: Rules, ratePerSecond?: number): Operation {
  return { type: 'tokenCreate', name, hash: hashOf(textOf(name)), rules, ratePerSecond };
}

export function addToken(
  replica: MemoryReplica,
  name: string,
  rules: Rules,
  ratePerSecond?: number,
): Promise<void> {
  return order(replica, creationOf(name, rules, ratePerSecond));
}

export function changeToken(replica: MemoryReplica, name: string, rules: Rules): Promise<void> {
  return order(replica, { type: 'tokenChange', name, rules });
}

export function revoke(replica: MemoryReplica, name: string): Promise<void> {
  return order(replica, { type: 'tokenDelete', name });
}

export function bearer(name: string): Readonly<Record<string, string>> {
  return { Authorization: `Bearer ${textOf(name)}` };
}
