/**
 * What the last release knows, field by field. It refuses a message, command or record with any
 * other field. Later additions do not belong in this list until they are released.
 *
 * Each line is one shape: where it occurs (the name of the field that holds it), its `type` if it
 * has one, and its other members. Those with a question mark are optional.
 */
export const RELEASED_VERSION = '0.9.0';
export const RELEASED_LEVEL = 9;

const SHAPES = `
message checkCampaign: epoch ballot
message campaignChecked: epoch ballot granted promised
message prepare: epoch ballot from succeeds? part?
message promise: epoch ballot chosenUpTo part parts accepted
message accept: epoch ballot slot command chosenUpTo learners? holders?
message accepted: epoch ballot slot
message rejected: epoch ballot promised
message heartbeat: epoch ballot beat chosenUpTo sentAtMs? fresh? timeMs? grant? restMs?
message heard: epoch ballot beat nonce lease? wantsLease?
message confirmLeader: epoch ballot nonce
message leaderConfirmed: epoch ballot nonce
message readIndex: epoch nonce promised?
message readIndexed: epoch ballot nonce readIndex? chosenUpTo?
message handOver: epoch ballot to
message takeOver: epoch ballot chosenUpTo proposedUpTo?
message status: epoch promised chosenUpTo appliedUpTo stateHash revision floor version suspect disk known memory? slowDiskMs? responseMemory? subscribed? roundTripMs? holdsLease? watched?
message epochEnded: epoch slot
message forward: id ballot command remainingMs epoch trace? applies?
message wake: forMs
message forwarded: id outcome trace? stamp?
message trace: ballot slot
message traced: ballot slot heldUs
message introduce: incarnation to?
message genesis: membership
message genesisStored: clusterId
message genesisRefused: clusterId reason reasonCode?
message announce: epoch ballot chosenUpTo
message confirmRead: epoch ballot nonce
message readConfirmed: epoch ballot nonce bound?
message leaseReturned: epoch firstNonce lastNonce

knownWrites: sequence witnessed history?
ballot: round leader
promised: round leader
succeeds: round leader
fresh: nonce ageMs
lease: sentAtMs forMs
known: id incarnation sequence
accepted: slot ballot command
accepted: id atUs heldUs?
proposals: epoch slot ballot command
trace: slot epoch ballot commands proposedUs sync? accepted chosenUs? appliedUs? forwarded?
sync: startedUs durableUs
forwarded: by waitedUs roundTripUs

command batch: timeMs bytes ballot?
command noop: timeMs ballot
command stop: timeMs membership
membership: clusterId epoch members quorums level? intendedQuorums?
members: id incarnation role peerUrl clientUrl replaces? readLeaseMs? priority?
quorums: phase1 phase2

request chosen: epoch from maxBytes
answer chosenSlots: chosenUpTo proposals lineage?
answer trimmed: floor
request snapshot: epoch above id index after maxBytes
answer snapshotChunk: id slot index records digest totals? expectedBytes?
answer snapshotGone:
answer snapshotBehind: appliedUpTo
totals: records bytes
answer probed: incarnation version clusterId disk wallMs

request probe:
request order: order dryRun remainingMs
order add: id address role
order remove: id
order promote: id
order replace: id by address
order readmit: id from to
order move: id address
order quorums: quorums
order level: level
order: by descending
order readLease: id readLeaseMs
order priority: id priority
address: peerUrl clientUrl
answer planned: report
answer changed: report
answer refused: reason reasonCode?
answer notApplied: reason
answer unknown: reason
report: epoch before after warnings warningCodes?
before: voters nonVoting quorums reachable tolerates
after: voters nonVoting quorums reachable tolerates

outcome applied: slot answer
outcome notApplied: reason
outcome unknown: reason
answer put: revision version created key prev?
answer deleted: deleted revision prev?
answer incremented: key number revision version created
answer transaction: succeeded revision results
answer absent: revision
answer conditionFailed: revision current?
answer guardsFailed: revision failed
answer notANumber: revision action?
answer tooManyKeys: revision max actual
answer resultTooLarge: revision max actual
answer leaseGranted: revision lease ttlMs
answer leaseRenewed: revision lease ttlMs
answer leaseRevoked: revision deleted
answer leaseGone: revision action?
answer lockHeld: revision fence lease ttlMs
answer lockQueued: revision waiter
answer lockBusy: revision freeInMs
answer lockLeft: revision
answer tooManyWaiters: revision
answer tooManyLeases: revision
answer staleFence: revision current?
answer expired: revision deleted
answer replayed: revision answer isCut
answer onceMismatch: revision
answer onceFull: revision
answer accessChanged: revision
answer tokenExists: revision
answer tokenAbsent: revision
answer tooManyTokens: revision
answer forbidden: revision
answer tooManyScanned: revision max actual
answer keyAbsent: revision action
answer leaseExists: revision
answer compacted: revision compacted
answer alreadyCompacted: revision compacted
answer futureRevision: revision
answer hasRevision: revision
answer usersRefused: revision reason
answer quotaChanged: revision
answer quotaAbsent: revision
answer tooManyQuotas: revision
answer quotaExceeded: revision prefix unit max actual
answer destinationAbsent: revision
answer tooManyDestinations: revision
results put: key version created prev?
results deleted: deleted prev?
results got: key item
results listed: items more count?
results incremented: key number version created
results transaction: succeeded results
items: key item?
item: value contentType createRevision revision version lifetime?
prev: value contentType createRevision revision version lifetime?
prev: key item?
lifetime lease: lease
lifetime until: untilMs
lifetime ttl: ttlMs

clientCommand: id operation idempotency? fence? by? note?
idempotency: key hash
fence: name fence
operation put: key value contentType prev lifetime? condition? exactType?
operation delete: key prev condition?
operation deleteRange: prefix
operation increment: key by condition?
operation transaction: guards whenMet otherwise? exactType?
operation leaseGrant: ttlMs lease?
operation leaseRenew: lease
operation leaseRevoke: lease
operation lockAcquire: name ttlMs waitMs ticket?
operation lockLeave: name waiter givesBack position?
operation lockRenew: name
operation lockRelease: name
operation expire: ballot leases keys responses?
operation accessBegin: condition?
operation accessSwitch: isOn condition?
operation tokenCreate: name rules hash ratePerSecond? ttlMs? bytesPerSecond? isDeclared? condition?
operation tokenChange: name rules ratePerSecond? bytesPerSecond? condition? keeps?
operation tokenRenew: name hash ttlMs? overlapMs? condition?
operation tokenDelete: name condition?
operation compact: revision raises?
operation firstRevision:
operation usersChange: change condition?
operation recordBackup: wallMs everyMs destination?
operation quotaSet: prefix maxKeys? maxBytes? keeps? condition?
operation quotaDelete: prefix condition?
condition: ifMatch? ifNoneMatch?
leases: lease renewals
keys: key revision
guards revision: key comparison operand end?
guards version: key comparison operand end?
guards value: key comparison operand end?
guards exists: key operand end?
guards createRevision: key end? comparison operand
guards lease: key end? comparison operand
whenMet put: key value contentType lifetime? prev? keepValue? keepLifetime?
whenMet delete: key prev?
whenMet deletePrefix: prefix
whenMet get: key
whenMet list: start end? limit keysOnly withoutValues? count? order? filter?
whenMet increment: key by
whenMet deleteKeys: start end? prev?
whenMet transaction: guards whenMet otherwise?
otherwise put: key value contentType lifetime? prev? keepValue? keepLifetime?
otherwise delete: key prev?
otherwise deletePrefix: prefix
otherwise get: key
otherwise list: start end? limit keysOnly withoutValues? count? order? filter?
otherwise increment: key by
otherwise deleteKeys: start end? prev?
otherwise transaction: guards whenMet otherwise?

by: name issuedRevision? subject?
rules: allow keys? locks? leases? cluster? access? ownLeases?
filter: minRevision maxRevision minCreateRevision maxCreateRevision
stamp: epoch ballot
change userAdd: user password?
change userPassword: user password?
change userDelete: user
change userGrant: user role
change userRevoke: user role
change roleAdd: role
change roleDelete: role
change roleGrant: role permission
change roleRevoke: role permission
change enable:
change userRates: user ratePerSecond? bytesPerSecond? keeps?
password: recipe hash
permission: allow key rangeEnd
ticket: position waiter
grant: nonce upTo
bound: readIndex chosenUpTo
history: lineage hasMajority
lineage: slot hash runs origin?
runs: slot hash
intendedQuorums: voters phase1 phase2
reasonCode: code values text
warningCodes: code values text
destination: name event

meta: clusterId replicaId incarnation appliedUpTo revision timeMs ballot membership? epochFrom oldestRevision historyBytes contentSum base waiting? lineage? timerSum? timers?
waiting: answers sum writes
`;

/** The lowest and highest values of some fields. */
const BOUNDS: ReadonlyMap<string, readonly [number, number]> = new Map([
  ['level', [2, RELEASED_LEVEL]],
  ['limit', [0, 131_072]],
  ['ttlMs', [1, 9_000_000_000_000]],
]);

type Shapes = ReadonlyMap<string, readonly Shape[]>;

interface Shape {
  readonly required: readonly string[];
  readonly allowed: ReadonlySet<string>;
}

const KNOWN = readShapes(SHAPES);

/** What the release would refuse in a value at this place. Undefined: nothing. */
export function unknownIn(place: string, value: unknown): string | undefined {
  if (typeof value === 'number') return isInBounds(place, value) ? undefined : `${place} ${value}`;
  if (Array.isArray(value)) return firstOf(value, (item) => unknownIn(place, item));
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return undefined;
  // The values of a notice are free.
  if (place === 'values') return undefined;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  const type = fields.find(([name]) => name === 'type')?.[1];
  const name = typeof type === 'string' ? `${place} ${type}` : place;
  const others = fields.filter(([field]) => field !== 'type').map(([field]) => field);
  const shapes = KNOWN.get(name);
  if (shapes === undefined) return `"${name}" as a whole`;
  if (!shapes.some((shape) => fits(shape, others))) return `"${name}" with ${others.join(', ')}`;
  return firstOf(fields, ([field, held]) => unknownIn(field, held));
}

function isInBounds(place: string, value: number): boolean {
  const bounds = BOUNDS.get(place);
  return bounds === undefined || (value >= bounds[0] && value <= bounds[1]);
}

function fits({ allowed, required }: Shape, names: readonly string[]): boolean {
  return names.every((name) => allowed.has(name)) && required.every((name) => names.includes(name));
}

function firstOf<T>(
  items: readonly T[],
  look: (item: T) => string | undefined,
): string | undefined {
  for (const item of items) {
    const found = look(item);
    if (found !== undefined) return found;
  }
  return undefined;
}

function readShapes(lines: string): Shapes {
  const shapes = new Map<string, readonly Shape[]>();
  for (const line of lines.split('\n')) {
    const [place = '', fields = ''] = line.split(':');
    if (place === '') continue;
    const names = fields.split(' ').filter((name) => name !== '');
    const allowed = new Set(names.map((name) => name.replace('?', '')));
    const required = names.filter((name) => !name.endsWith('?'));
    shapes.set(place, [...(shapes.get(place) ?? []), { required, allowed }]);
  }
  return shapes;
}
