/**
 * Detects the operations on tokens, users and quotas that need cluster level 7. Older replicas
 * cannot decode them, so they must stay out of the log below that level.
 */
import { hasExtras } from './access/token-extras.ts';
import type { Operation } from './operation.ts';

export function isTeamOperation(operation: Operation): boolean {
  if (operation.type === 'tokenCreate' || operation.type === 'tokenChange')
    return hasExtras(operation) || operation.rules.some((rule) => 'ownLeases' in rule);
  if (operation.type === 'usersChange') return operation.change.type === 'userRates';
  return operation.type === 'quotaSet' && operation.keeps !== undefined;
}
