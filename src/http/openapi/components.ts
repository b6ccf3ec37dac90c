/** The components of `/openapi.json`: schemas, headers, and parameters that are headers. */
import { z } from 'zod';
import {
  accessSchema,
  accessSwitchedSchema,
  changedTokenSchema,
  changeTokenSchema,
  createTokenSchema,
  deletedTokenSchema,
  issuedTokenSchema,
  ruleSchema,
  selfSchema,
  switchAccessSchema,
} from '../access/schemas.ts';
import {
  actionResultSchema,
  actionSchema,
  guardSchema,
  transactionAnswerSchema,
  transactionDoneSchema,
  transactionSchema,
} from '../transactions/schemas.ts';
import {
  countSchema,
  deleteRangeAnswerSchema,
  listAnswerSchema,
  listLineSchema,
  listPageSchema,
} from '../lists/schemas.ts';
import {
  cutSchema,
  deleteAnswerSchema,
  deleteDoneSchema,
  historyPageSchema,
  itemSchema,
  keyNameSchema,
  putAnswerSchema,
  putDoneSchema,
} from '../keys/schemas.ts';
import { watchEventSchema } from '../watches/schemas.ts';
import {
  addMemberSchema,
  changeReportSchema,
  clusterSchema,
  compactDoneSchema,
  compactSchema,
  leaderTransferredSchema,
  levelReportSchema,
  moveMemberSchema,
  replaceMemberSchema,
  setQuorumsSchema,
  transferAnswerSchema,
  transferLeadershipSchema,
  transferReportSchema,
} from '../cluster/schemas.ts';
import { logEntrySchema, logPageSchema } from '../log/schemas.ts';
import { happeningSchema } from '../status/events.ts';
import {
  acquireLockSchema,
  lockAcquiredSchema,
  lockReleasedSchema,
  lockRenewedSchema,
  lockSchema,
} from '../locks/schemas.ts';
import {
  grantLeaseSchema,
  leasePageSchema,
  leaseRenewedSchema,
  leaseRevokedSchema,
  leaseSchema,
} from '../leases/schemas.ts';
import { traceSchema } from '../response/trace-schema.ts';
import {
  limitsSchema,
  liveSchema,
  openApiSchema,
  problemSchema,
  readySchema,
  trafficSchema,
} from '../status/schemas.ts';
import { ANSWER_FIELDS, type AnswerField, REQUEST_FIELDS } from './header-fields.ts';
import type { HeaderJson, Json, ParameterJson, RefJson } from './openapi-types.ts';

const SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  Access: accessSchema,
  AccessSwitched: accessSwitchedSchema,
  AcquireLock: acquireLockSchema,
  Action: actionSchema,
  ActionResult: actionResultSchema,
  AddMember: addMemberSchema,
  ChangeReport: changeReportSchema,
  ChangeToken: changeTokenSchema,
  Cluster: clusterSchema,
  Compact: compactSchema,
  CompactDone: compactDoneSchema,
  Count: countSchema,
  CreateToken: createTokenSchema,
  Cut: cutSchema,
  DeleteAnswer: deleteAnswerSchema,
  DeleteDone: deleteDoneSchema,
  DeleteRangeAnswer: deleteRangeAnswerSchema,
  GrantLease: grantLeaseSchema,
  Guard: guardSchema,
  Happening: happeningSchema,
  HistoryPage: historyPageSchema,
  Item: itemSchema,
  IssuedToken: issuedTokenSchema,
  KeyName: keyNameSchema,
  LeaderTransferred: leaderTransferredSchema,
  LevelReport: levelReportSchema,
  Lease: leaseSchema,
  LeasePage: leasePageSchema,
  LeaseRenewed: leaseRenewedSchema,
  LeaseRevoked: leaseRevokedSchema,
  Limits: limitsSchema,
  ListAnswer: listAnswerSchema,
  ListLine: listLineSchema,
  ListPage: listPageSchema,
  Live: liveSchema,
  Lock: lockSchema,
  LockAcquired: lockAcquiredSchema,
  LockReleased: lockReleasedSchema,
  LockRenewed: lockRenewedSchema,
  LogEntry: logEntrySchema,
  LogPage: logPageSchema,
  MoveMember: moveMemberSchema,
  OpenApi: openApiSchema,
  OwnAccess: selfSchema,
  Problem: problemSchema,
  PutAnswer: putAnswerSchema,
  PutDone: putDoneSchema,
  Ready: readySchema,
  ReplaceMember: replaceMemberSchema,
  Rule: ruleSchema,
  SetQuorums: setQuorumsSchema,
  SwitchAccess: switchAccessSchema,
  TokenChanged: changedTokenSchema,
  TokenDeleted: deletedTokenSchema,
  Trace: traceSchema,
  Traffic: trafficSchema,
  Transaction: transactionSchema,
  TransactionAnswer: transactionAnswerSchema,
  TransactionDone: transactionDoneSchema,
  TransferAnswer: transferAnswerSchema,
  TransferLeadership: transferLeadershipSchema,
  TransferReport: transferReportSchema,
  WatchEvent: watchEventSchema,
};

const NAMES: ReadonlyMap<z.ZodType, string> = new Map(
  Object.entries(SCHEMAS).map(([name, schema]) => [schema, name]),
);

/**
 * Objects in answers may get more members in later versions, so their schemas stay open. Those in
 * requests are closed.
 */
function jsonSchemas(): Readonly<Record<string, Json>> {
  const registry = z.registry<{ id: string }>();
  for (const [schema, id] of NAMES) registry.add(schema, { id });
  const { schemas } = z.toJSONSchema(registry, { uri: schemaUri, io: 'input' });
  return Object.fromEntries(
    Object.entries(schemas).map(([name, schema]) => [name, withoutIds(schema)]),
  );
}

function schemaUri(name: string): string {
  return `#/components/schemas/${name}`;
}

function withoutIds({ $id: _id, $schema: _dialect, ...schema }: Json): Json {
  return schema;
}

/** Throws if the schema has no name. */
export function refOf(schema: z.ZodType): RefJson {
  const name = NAMES.get(schema);
  if (name === undefined) throw new Error('a schema of the API has no name');
  return { $ref: schemaUri(name) };
}

/** Each header has two components: one that is always present, and one that is optional. */
function headers(): Readonly<Record<string, HeaderJson>> {
  return Object.fromEntries(
    Object.entries(ANSWER_FIELDS).flatMap(([name, { about: description, schema }]) => [
      [name, { description, required: true, schema }],
      [`Optional-${name}`, { description, required: false, schema }],
    ]),
  );
}

export function headerRef(name: AnswerField, isRequired: boolean): RefJson {
  return { $ref: `#/components/headers/${isRequired ? name : `Optional-${name}`}` };
}

function headerParameters(): Readonly<Record<string, ParameterJson>> {
  return Object.fromEntries(
    Object.entries(REQUEST_FIELDS).map(([name, { about: description, schema }]) => [
      name,
      { name, in: 'header', required: false, description, schema },
    ]),
  );
}

/** Takes a tenth of the time that loading the program takes, so it is called only when needed. */
export function makeComponents() {
  return { schemas: jsonSchemas(), headers: headers(), parameters: headerParameters() };
}
