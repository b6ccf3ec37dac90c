/**
 * The client cannot import the server's schemas, so the compiler compares its types with them here.
 * A difference fails `npm run check`.
 */
import { expectTypeOf, test } from 'vitest';
import type { z } from 'zod';
import type { Client, Trace } from '../../src/client/client.ts';
import type * as access from '../../src/http/access/schemas.ts';
import type * as cluster from '../../src/http/cluster/schemas.ts';
import type * as keys from '../../src/http/keys/schemas.ts';
import type * as leases from '../../src/http/leases/schemas.ts';
import type * as lists from '../../src/http/lists/schemas.ts';
import type * as locks from '../../src/http/locks/schemas.ts';
import type * as log from '../../src/http/log/schemas.ts';
import type * as quotas from '../../src/http/quotas/schemas.ts';
import type { traceSchema } from '../../src/http/response/trace-schema.ts';
import type { happeningSchema } from '../../src/http/status/events.ts';
import type * as status from '../../src/http/status/schemas.ts';
import type * as transactions from '../../src/http/transactions/schemas.ts';
import type * as undo from '../../src/http/undo/schemas.ts';

/** As it is on the wire: without `readonly`, intersections and `undefined`. */
type Wire<T> = T extends readonly (infer Entry)[]
  ? Wire<Entry>[]
  : T extends object
    ? { -readonly [Field in keyof T]: Wire<Exclude<T[Field], undefined>> }
    : T;

type Sends<Schema> = Wire<z.output<Schema>>;
type Takes<Schema> = Wire<z.input<Schema>>;
type Method = (...args: never[]) => Promise<unknown>;
type Result<Call extends Method> = Wire<Awaited<ReturnType<Call>>>;
type Argument<Call extends Method, At extends number> = Wire<Parameters<Call>[At]>;

type Kv = Client['kv'];
type Leases = Client['leases'];
type Locks = Client['locks'];
type Cluster = Client['cluster'];
type Auth = Client['auth'];
type Quotas = Client['quotas'];
type Maintenance = Client['maintenance'];

test('cluster', () => {
  type Report = Sends<typeof cluster.changeReportSchema>;
  expectTypeOf<Result<Cluster['status']>>().toEqualTypeOf<Sends<typeof cluster.clusterSchema>>();
  expectTypeOf<Result<Cluster['reports']>>().toEqualTypeOf<Sends<typeof cluster.reportsSchema>>();
  expectTypeOf<Result<Cluster['load']>>().toEqualTypeOf<Sends<typeof cluster.loadSchema>>();
  expectTypeOf<
    Result<Cluster[`member${'Add' | 'Update' | 'Remove' | 'Promote' | 'Replace'}`]>
  >().toEqualTypeOf<Report>();
  expectTypeOf<Result<Cluster['setQuorums']>>().toEqualTypeOf<Report>();
  expectTypeOf<Result<Cluster['finishUpgrade']>>().toEqualTypeOf<
    Sends<typeof cluster.levelReportSchema>
  >();
  expectTypeOf<Sends<typeof cluster.transferResponseSchema>>().toExtend<
    Result<Cluster['moveLeader']>
  >();
  expectTypeOf<Argument<Cluster['memberAdd'], 0>>().toEqualTypeOf<
    Takes<typeof cluster.addMemberSchema>
  >();
  expectTypeOf<Argument<Cluster['memberUpdate'], 1>>().toEqualTypeOf<
    Takes<typeof cluster.moveMemberSchema>
  >();
  expectTypeOf<Argument<Cluster['memberReplace'], 1>>().toEqualTypeOf<
    Takes<typeof cluster.replaceMemberSchema>
  >();
  expectTypeOf<Argument<Cluster['setQuorums'], 0>>().toEqualTypeOf<
    Takes<typeof cluster.setQuorumsSchema>
  >();
});

test('quotas', () => {
  expectTypeOf<Result<Quotas['list']>>().toEqualTypeOf<Sends<typeof quotas.quotasSchema>>();
  expectTypeOf<Result<Quotas['set']>>().toEqualTypeOf<Sends<typeof quotas.changedQuotaSchema>>();
  expectTypeOf<Result<Quotas['delete']>>().toEqualTypeOf<Sends<typeof quotas.deletedQuotaSchema>>();
  expectTypeOf<Argument<Quotas['set'], 1>>().toEqualTypeOf<Takes<typeof quotas.setQuotaSchema>>();
});

test('auth', () => {
  expectTypeOf<Result<Auth['userList']>>().toEqualTypeOf<Sends<typeof access.usersSchema>>();
  expectTypeOf<Result<Auth['userSetRates']>>().toEqualTypeOf<
    Sends<typeof access.changedUserSchema>
  >();
  expectTypeOf<Result<Auth['status']>>().toEqualTypeOf<Sends<typeof access.accessSchema>>();
  expectTypeOf<Result<Auth['self']>>().toEqualTypeOf<Sends<typeof access.selfSchema>>();
  expectTypeOf<Result<Auth['enable' | 'disable']>>().toEqualTypeOf<
    Sends<typeof access.accessSwitchedSchema>
  >();
  expectTypeOf<Result<Auth['tokenAdd' | 'tokenRenew']>>().toEqualTypeOf<
    Sends<typeof access.issuedTokenSchema>
  >();
  expectTypeOf<Result<Auth['tokenUpdate']>>().toEqualTypeOf<
    Sends<typeof access.changedTokenSchema>
  >();
  expectTypeOf<Result<Auth['tokenDelete']>>().toEqualTypeOf<
    Sends<typeof access.deletedTokenSchema>
  >();
  expectTypeOf<Argument<Auth['tokenAdd'], 0>>().toEqualTypeOf<
    Takes<typeof access.createTokenSchema>
  >();
  expectTypeOf<Argument<Auth['tokenUpdate'], 1>>().toEqualTypeOf<
    Takes<typeof access.changeTokenSchema>
  >();
});

test('leases and locks', () => {
  expectTypeOf<Result<Leases['grant' | 'get']>>().toEqualTypeOf<Sends<typeof leases.leaseSchema>>();
  expectTypeOf<Sends<typeof locks.lockPageSchema>>().toExtend<Result<Locks['list']>>();
  expectTypeOf<Sends<typeof leases.leasePageSchema>>().toExtend<Result<Leases['list']>>();
  expectTypeOf<Result<Leases['keepAlive']>>().toEqualTypeOf<
    Sends<typeof leases.leaseRenewedSchema>
  >();
  expectTypeOf<Result<Leases['revoke']>>().toEqualTypeOf<Sends<typeof leases.leaseRevokedSchema>>();
  expectTypeOf<Result<Locks['acquire']>>().toEqualTypeOf<Sends<typeof locks.lockAcquiredSchema>>();
  expectTypeOf<Sends<typeof locks.lockSchema>>().toExtend<Result<Locks['get']>>();
  expectTypeOf<Result<Locks['keepAlive']>>().toEqualTypeOf<Sends<typeof locks.lockRenewedSchema>>();
  expectTypeOf<Result<Locks['release']>>().toEqualTypeOf<Sends<typeof locks.lockReleasedSchema>>();
});

test('kv', () => {
  expectTypeOf<Result<Kv['get']>>().toEqualTypeOf<Sends<typeof keys.itemSchema>>();
  expectTypeOf<Result<Kv['put']>>().toEqualTypeOf<Sends<typeof keys.putResponseSchema>>();
  expectTypeOf<Result<Kv['delete']>>().toEqualTypeOf<Sends<typeof keys.deleteResponseSchema>>();
  expectTypeOf<Result<Kv['history']>>().toEqualTypeOf<Sends<typeof keys.historyPageSchema>>();
  expectTypeOf<Result<Kv['changes']>>().toEqualTypeOf<Sends<typeof undo.changesPageSchema>>();
  expectTypeOf<Result<Kv['count']>>().toEqualTypeOf<Sends<typeof lists.countSchema>>();
  expectTypeOf<Result<Kv['txn']>>().toEqualTypeOf<
    Sends<typeof transactions.transactionResponseSchema>
  >();
  expectTypeOf<Result<Kv['compact']>>().toEqualTypeOf<Sends<typeof cluster.compactDoneSchema>>();
  expectTypeOf<Wire<Trace>>().toEqualTypeOf<Sends<typeof traceSchema>>();
  // These routes have several forms. Each call asks for one of them.
  type Listed = Result<Kv['range' | 'keys' | 'previews']>;
  type Page = Sends<typeof lists.listPageSchema>;
  expectTypeOf<Omit<Listed, 'items'>>().toEqualTypeOf<Omit<Page, 'items'>>();
  expectTypeOf<Listed['items'][number]>().toEqualTypeOf<Page['items'][number]>();
  type Deleted = Exclude<
    Sends<typeof lists.deleteRangeResponseSchema>,
    Sends<typeof keys.deleteDoneSchema>
  >;
  expectTypeOf<Deleted>().toExtend<Result<Kv['deleteRange']>>();
});

test('maintenance', () => {
  type Events = Awaited<ReturnType<Maintenance['events']>>;
  type Event = Exclude<Sends<typeof happeningSchema>, { event: 'heartbeat' }>;
  expectTypeOf<Result<Maintenance['traffic']>>().toEqualTypeOf<
    Sends<typeof status.trafficSchema>
  >();
  expectTypeOf<Sends<typeof status.readySchema>>().toExtend<Result<Maintenance['health']>>();
  expectTypeOf<Sends<typeof status.limitsSchema>>().toExtend<Result<Maintenance['limits']>>();
  expectTypeOf<Sends<typeof log.logPageSchema>>().toExtend<Result<Maintenance['log']>>();
  expectTypeOf<Sends<typeof log.logEntrySchema>>().toExtend<Result<Maintenance['logEntry']>>();
  expectTypeOf<AsyncIterable<Event> & { endpoint: string }>().toExtend<Events>();
});
