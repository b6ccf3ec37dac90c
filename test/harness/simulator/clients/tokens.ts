/**
 * Access control in a simulated world. An admin creates, changes, renews and deletes the tokens of
 * the clients, and sometimes turns access control off for a while. Replicas let in whom they know,
 * as a real port does, but leave it to the state machine to judge what a token may do. So many
 * writes reach the log with a token that has expired, was revoked meanwhile, or lacks the right.
 */
import type { AccessOperation } from '../../../../src/kv/access/access-operations.ts';
import {
  GRANT_FIELDS,
  type GrantField,
  type Keeping,
} from '../../../../src/kv/access/kept-fields.ts';
import type { Rules } from '../../../../src/kv/access/rules.ts';
import type { UsersChange } from '../../../../src/kv/access/users.ts';
import type { Choices } from '../choices.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { check } from '../ghost/invariant.ts';
import type { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import type { AdminConditions } from './admin-conditions.ts';
import type { Calls } from './calls.ts';
import { userChanges, userCreation } from './user-changes.ts';
import { type Wallets, WORLD } from './wallets.ts';

export interface AdminOptions {
  readonly replicas: readonly SimulatedReplica[];
  /** The highest number of a client. */
  readonly clients: number;
  /** Whether a token that may do everything else may also compact the history. */
  readonly allowsCompaction: boolean;
  readonly hasUsers: boolean;
  readonly everyMs: number;
  readonly deadlineMs: number;
  readonly random: Random;
  /** Draws TTLs and overlaps. Absent if tokens never expire. */
  readonly expiries: Random | undefined;
  /** Draws `ownLeases`, rates and declarations. Absent if there are none. */
  readonly teams: Random | undefined;
  readonly conditions: AdminConditions;
  readonly time: VirtualTime;
  readonly choices: Choices;
  readonly calls: Calls;
  readonly wallets: Wallets;
  readonly ghost: Ghost;
}

const EVERYTHING: Rules = [
  { allow: 'write', keys: '' },
  { allow: 'write', locks: '' },
  { allow: 'write', leases: true },
];

const WITH_COMPACTION: Rules = [...EVERYTHING, { allow: 'write', cluster: true }];

const RULES: readonly Rules[] = [
  EVERYTHING,
  EVERYTHING,
  EVERYTHING,
  [
    { allow: 'write', keys: 'k1' },
    { allow: 'read', keys: '' },
  ],
  [
    { allow: 'write', keys: 'k' },
    { allow: 'write', locks: 'l1' },
  ],
  [
    { allow: 'read', keys: '' },
    { allow: 'write', leases: true },
  ],
  [],
];

/** Only the ports enforce rates. Here they change the records. */
const RATES = { ratePerSecond: 5, bytesPerSecond: 500 };

const KINDS = [
  'create',
  'create',
  'create',
  'create',
  'change',
  'change',
  'renew',
  'renew',
  'delete',
  'delete',
  'delete',
  'switch',
] as const;

export class Admin {
  readonly #options: AdminOptions;
  readonly #declared = new Map<number, string>();
  #isOff = false;
  #isStopped = false;

  constructor(options: AdminOptions) {
    this.#options = options;
  }

  /** Gives every client a token, as far as the cluster can create them already. */
  start(): void {
    for (let client = 1; client <= this.#options.clients; client += 1) this.#create(client);
    this.#think();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #think(): void {
    const { choices, clients, everyMs, random, time } = this.#options;
    const kind = random.pick(KINDS);
    const client = random.between(1, clients);
    const rules = random.pick(RULES);
    const at = random.next();
    const changes = this.#isUser(client) ? userChanges(random, `c${client}`) : [];
    time.after(random.next() * 2 * everyMs, () => {
      if (this.#isStopped) return;
      this.checkReplicas();
      this.#createMissing();
      if (choices.makes('operation'))
        this.#send(at, this.#operations(kind, client, { rules, changes }));
      this.#think();
    });
  }

  #create(client: number): void {
    const { random, time, everyMs } = this.#options;
    const at = random.next();
    time.after(random.next() * everyMs, () => {
      if (!this.#isStopped)
        this.#send(at, this.#operations('create', client, { rules: EVERYTHING, changes: [] }));
    });
  }

  /** The first tokens often meet no leader, or too low a level. Teams meet only if most have one. */
  #createMissing(): void {
    const { clients, ghost, teams } = this.#options;
    const { tokens } = ghost.log.model.access.state;
    if (teams === undefined || tokens.size >= clients / 3) return;
    for (let client = 1; client <= clients; client += 1)
      if (!this.#isUser(client) && !tokens.has(`c${client}`)) this.#create(client);
  }

  #isUser(client: number): boolean {
    return this.#options.hasUsers && client % 2 === 0;
  }

  #operations(
    kind: (typeof KINDS)[number],
    client: number,
    drawn: { readonly rules: Rules; readonly changes: readonly UsersChange[] },
  ): readonly AccessOperation[] {
    if (kind === 'switch' || !this.#isUser(client))
      return [this.#operation(kind, client, drawn.rules)];
    const user = `c${client}`;
    const hash = this.#options.wallets.issue(client);
    const changes: Record<typeof kind, readonly UsersChange[]> = {
      create: userCreation(user, hash),
      change: this.#options.teams?.chance(0.3)
        ? [{ type: 'userRates', user, ...RATES, ...this.#kept(['bytesPerSecond']) }]
        : drawn.changes,
      renew: [{ type: 'userPassword', user, password: { recipe: '', hash } }, ...drawn.changes],
      delete: drawn.rules === EVERYTHING ? [{ type: 'userDelete', user }] : drawn.changes,
    };
    return changes[kind].map((change) => ({ type: 'usersChange', change }));
  }

  #operation(kind: (typeof KINDS)[number], client: number, drawn: Rules): AccessOperation {
    const { allowsCompaction, wallets } = this.#options;
    const grant = this.#grant(allowsCompaction && drawn === EVERYTHING ? WITH_COMPACTION : drawn);
    const name = `c${client}`;
    switch (kind) {
      case 'create':
        if (this.#options.teams?.chance(0.4))
          return {
            type: 'tokenCreate',
            name,
            ...grant,
            hash: this.#declaredHash(client),
            isDeclared: true,
          };
        return {
          type: 'tokenCreate',
          name,
          ...grant,
          hash: wallets.issue(client),
          ...this.#maybe('ttlMs'),
        };
      case 'change':
        return { type: 'tokenChange', name, ...grant, ...this.#kept(GRANT_FIELDS) };
      case 'renew':
        return {
          type: 'tokenRenew',
          name,
          hash: wallets.issue(client),
          ...this.#maybe('ttlMs'),
          ...this.#maybe('overlapMs'),
        };
      case 'delete':
        return { type: 'tokenDelete', name };
      default:
        this.#isOff = !this.#isOff;
        return { type: 'accessSwitch', isOn: !this.#isOff };
    }
  }

  /** Mostly the secret of the last declaration, as when the same values are applied again. */
  #declaredHash(client: number): string {
    const { teams, wallets } = this.#options;
    const hash =
      (teams?.chance(0.7) ? this.#declared.get(client) : undefined) ?? wallets.issue(client);
    this.#declared.set(client, hash);
    return hash;
  }

  #grant(rules: Rules): { readonly rules: Rules } {
    const { teams } = this.#options;
    if (teams === undefined || teams.chance(0.3)) return { rules };
    const own: Rules = rules.map((rule) =>
      'leases' in rule ? { allow: 'write', ownLeases: true } : rule,
    );
    return { rules: own, ...(teams.chance(0.3) && RATES) };
  }

  #kept(fields: readonly GrantField[]): Keeping {
    const keeps = fields.filter(() => this.#options.teams?.chance(0.3));
    return keeps.length === 0 ? {} : { keeps };
  }

  /** Half of the time, a duration that may or may not end before the token's next change. */
  #maybe(field: 'overlapMs' | 'ttlMs'): { readonly [field: string]: number } {
    const { clients, everyMs, expiries } = this.#options;
    if (expiries === undefined || expiries.next() < 0.5) return {};
    return { [field]: 1 + Math.floor(expiries.next() * 8 * clients * everyMs) };
  }

  #send(share: number, operations: readonly AccessOperation[]): void {
    const { calls, conditions, deadlineMs, ghost, replicas } = this.#options;
    const up = replicas.filter(({ isUp }) => isUp);
    const at = up[Math.floor(share * up.length)];
    if (at === undefined) return;
    for (const operation of operations) {
      calls.write(
        { client: WORLD, at, deadlineMs },
        () => conditions.add(operation, ghost.log.model),
        () => undefined,
      );
    }
  }

  /**
   * I28: each replica lets in exactly those whose tokens exist after the highest slot that it has
   * applied. Call it between two events.
   */
  checkReplicas(): void {
    const { ghost, replicas } = this.#options;
    for (const { host, id } of replicas) {
      const appliedUpTo = host?.replica === undefined ? undefined : host.highestApplied;
      const expected = appliedUpTo === undefined ? undefined : ghost.log.resultOf(appliedUpTo);
      if (host === undefined || expected === undefined) continue;
      const { isOn, timeMs, tokens, users } = host.access();
      const hashes = Array.from(expected.access.tokens.values(), ({ hash }) => hash);
      const isSame = tokens.size === hashes.length && hashes.every((hash) => tokens.has(hash));
      const hasUsers =
        users.size === expected.access.users.size &&
        [...expected.access.users].every(
          ([name, { hash }]) => users.has(name) && users.get(name)?.password?.hash === hash,
        );
      const isRight = isSame && hasUsers && (expected.access.isOn ?? isOn) === isOn;
      check(
        isRight && (tokens.size === 0 || timeMs === expected.timeMs),
        'I28: a replica knows the tokens of its state',
        `replica ${id}, slot ${appliedUpTo}`,
      );
    }
  }
}
