/** Changes the fields of a token or user that a request names, and keeps the others. */
import type { AccessOperation } from '../../kv/access/access-operations.ts';
import type { GrantField, Keeping } from '../../kv/access/kept-fields.ts';
import type { Rates } from '../../kv/access/rates.ts';
import type { Rules } from '../../kv/access/rules.ts';
import type { HttpExchange } from '../exchange.ts';
import type { Problem } from '../problem.ts';
import { invalidJson } from '../request/strict-json.ts';
import { whenApplied, type WriteOptions } from '../request/write.ts';
import { writeIfMatching } from './admin-condition.ts';

/** A user's rules come from its roles, and are empty here. */
interface Grant extends Rates {
  readonly rules: Rules;
}

interface GrantChange {
  /** The fields that the request may name. */
  readonly fields: readonly GrantField[];
  /** `null` removes a limit. */
  readonly named: {
    readonly rules?: Rules | undefined;
    readonly ratePerSecond?: number | null | undefined;
    readonly bytesPerSecond?: number | null | undefined;
  };
  readonly operationOf: (grant: Grant & Keeping) => AccessOperation;
  /** Looks the token or user up in this replica's state. */
  readonly find: () => Grant | undefined;
  readonly notFound: () => Problem;
  /** The JSON fields of the response, except for the revision. */
  readonly jsonOf: (grant: Grant) => string;
}

export function changeGrant(
  exchange: HttpExchange,
  options: WriteOptions,
  change: GrantChange,
): void {
  const { fields, find, jsonOf, named, notFound, operationOf } = change;
  const keeps = fields.filter((field) => named[field] === undefined);
  if (keeps.length === fields.length)
    throw invalidJson(`one of \`${fields.join('`, `')}\` is required; null removes a limit`);
  const given = {
    rules: named.rules ?? [],
    ratePerSecond: named.ratePerSecond ?? undefined,
    bytesPerSecond: named.bytesPerSecond ?? undefined,
  };
  const respond = (grant: Grant | undefined, revision: number): void => {
    if (grant === undefined) exchange.refuse(notFound());
    else exchange.respondJson(200, revision, `{${jsonOf(grant)},"revision":${revision}}`);
  };
  if (keeps.length === 0)
    return writeIfMatching(exchange, operationOf(given), options, ({ revision }) =>
      respond(given, revision),
    );
  writeIfMatching(exchange, operationOf({ ...given, keeps }), options, ({ revision }) =>
    whenApplied(exchange, revision, options, () => respond(find(), revision)),
  );
}
