/**
 * The settings of a replica with their bounds and defaults. The name of every limit ends in its
 * unit.
 */
import { isIP } from 'node:net';
import { z } from 'zod';
import { jwtSchema } from './jwt-settings.ts';
import { LOG_LEVELS } from './log-levels.ts';
import { clientUrlProblem, peerUrlProblem } from './member-url.ts';
import { MAX_TRANSACTION_PARTS } from '../kv/transactions/transaction.ts';
import { ETCD_TXN_OPERATIONS, ETCD_VERSION } from './etcd-defaults.ts';
import { UNDO_HISTORY } from './undo-history.ts';

/** Maximum members, to keep elections and the member table small. Paxos has no such limit. */
const MAX_MEMBERS = 9;

const port = z.int().min(1).max(65_535);
const host = z
  .string()
  .min(1)
  .transform((text) =>
    text
      .trim()
      .toLowerCase()
      .replace(/^\[(.*)\]$/, '$1'),
  )
  .refine(isHost, 'must be a host name or an address without a port, which is a separate setting');
const allowedHost = z
  .string()
  .trim()
  .toLowerCase()
  .regex(
    /^(?:\*|(?:\*\.)?[\w-][\w.-]*)$/,
    'must be a name without scheme and port, such as synod.example.com or *.example.com',
  );
const replicaId = z.int().min(1).max(65_535);
/** Schema that normalizes a member URL, as all initial members need an identical member list. */
function memberUrl(problemOf: (text: string) => string | undefined) {
  return z.string().transform((text, context) => {
    const message = problemOf(text);
    if (message === undefined) return new URL(text).origin;
    context.addIssue({ code: 'custom', message });
    return z.NEVER;
  });
}

const memberSchema = z.strictObject({
  id: replicaId,
  peerUrl: memberUrl(peerUrlProblem),
  clientUrl: memberUrl(clientUrlProblem),
});

const listenSchema = z.strictObject({
  client: z
    .strictObject({
      host: host
        .default('127.0.0.1')
        .describe(
          'address to listen on for clients; without access control, only a loopback address, ' +
            'unless listen.client.open is set',
        ),
      port: port.default(7600).describe('port to listen on for clients'),
      open: z
        .boolean()
        .default(false)
        .describe(
          'whether other machines may use the client and etcd ports while access control is off',
        ),
    })
    .prefault({}),
  peer: z
    .strictObject({
      host: host
        .default('127.0.0.1')
        .describe(
          'address to listen on for the other replicas; without a secret, only a loopback address',
        ),
      port: port.default(7601).describe('port to listen on for the other replicas'),
    })
    .prefault({}),
  etcd: z
    .strictObject({
      host: host
        .exactOptional()
        .describe('address to listen on for etcd clients; defaults to listen.client.host'),
      port: port
        .exactOptional()
        .describe('port to listen on for etcd clients, with gRPC and JSON; off by default'),
      url: memberUrl(clientUrlProblem)
        .exactOptional()
        .describe(
          'URL advertised to etcd clients in the member list; defaults to ' +
            "the host of this member's clientUrl with listen.etcd.port",
        ),
      version: z
        .string()
        .regex(/^3\.\d{1,3}\.\d{1,3}$/, `must be a version of etcd 3, such as ${ETCD_VERSION}`)
        .exactOptional()
        .describe(`etcd version that this port reports; defaults to ${ETCD_VERSION}`),
    })
    .prefault({}),
  probe: z
    .strictObject({
      host: host
        .exactOptional()
        .describe('address to listen on for probes and metrics; defaults to listen.client.host'),
      port: port
        .exactOptional()
        .describe('port that serves only /livez, /readyz and /metrics; off by default'),
      open: z
        .boolean()
        .default(false)
        .describe('whether the probe port works without TLS and without tokens'),
    })
    .prefault({}),
});

/** Schema of one port's TLS settings. `whom` describes the port's users in the help text. */
function portTlsSchema(whom: string) {
  return z
    .strictObject({
      certFile: z
        .string()
        .min(1)
        .describe(`file with the certificate for ${whom}, followed by any intermediates`),
      keyFile: z
        .string()
        .min(1)
        .describe('file with the key of this certificate, readable only by its owner'),
      caFile: z
        .string()
        .min(1)
        .exactOptional()
        .describe(`file with the CAs that sign the certificates of ${whom}`),
      requireCertificate: z
        .boolean()
        .default(false)
        .describe(`whether ${whom} need a certificate; needs caFile`),
      allowPlainText: z
        .boolean()
        .default(false)
        .describe(`whether ${whom} may also connect without TLS, on the same port`),
    })
    .exactOptional();
}

const tlsSchema = z.strictObject({
  minVersion: z
    .enum(['TLSv1.2', 'TLSv1.3'])
    .default('TLSv1.2')
    .describe('lowest version of TLS on all ports'),
  client: portTlsSchema('clients'),
  peer: portTlsSchema('the other replicas'),
});

const quorumsSchema = z
  .strictObject({
    phase1: z
      .int()
      .min(1)
      .exactOptional()
      .describe(
        'voters that must promise before a replica can lead; phase1 + phase2 must be greater ' +
          'than the number of voters',
      ),
    phase2: z
      .int()
      .min(1)
      .exactOptional()
      .describe('voters that must accept a command before it is chosen'),
  })
  .prefault({});

const timingSchema = z.strictObject({
  tickMs: z
    .int()
    .min(1)
    .max(1000)
    .default(10)
    .describe('length of a tick, the unit of time inside a replica'),
  heartbeatMs: z
    .int()
    .min(5)
    .max(60_000)
    .default(50)
    .describe('interval between heartbeats of the leader'),
  restMs: z
    .int()
    .min(0)
    .max(1000)
    .default(1000)
    .describe('interval between heartbeats while no request is stuck; 0 keeps heartbeatMs'),
  leaderTimeoutMs: z
    .int()
    .min(20)
    .max(600_000)
    .default(300)
    .describe(
      'minimum election timeout: how long the leader may be silent before a replica campaigns; ' +
        'the timeout grows while the machine or the network is slow',
    ),
  maxTimeoutFactor: z
    .int()
    .min(1)
    .max(100)
    .default(20)
    .describe('maximum election timeout, as a multiple of leaderTimeoutMs; 1 keeps it fixed'),
  leaseDriftPerMille: z
    .int()
    .min(1)
    .max(200)
    .default(50)
    .describe(
      'for lease reads: how much the clock of a replica may run fast or slow, or stop ' +
        'unnoticed, in thousandths',
    ),
  requestMs: z
    .int()
    .min(1)
    .max(600_000)
    .default(5000)
    .describe('deadline for client requests; ?timeout= lowers it for one request'),
  stateFlushMs: z
    .int()
    .min(1)
    .max(60_000)
    .exactOptional()
    .describe(
      'interval between writes of the state to disk, for which requests do not wait; unset, it ' +
        'is 5 s in a quiet cluster and at most 1 s in a busy one',
    ),
  historyMs: z
    .int()
    .min(1000)
    .default(UNDO_HISTORY.timing.historyMs)
    .describe(
      'how long old revisions are kept, in cluster time; a revision is removed once it exceeds ' +
        'historyMs, limits.historyRevisions or limits.historyBytes',
    ),
  logAgeMs: z
    .int()
    .min(1)
    .default(3_600_000)
    .describe('how long applied slots stay in the log, in cluster time; see limits.logSlots'),
  snapshotIdleMs: z
    .int()
    .min(1_000)
    .default(60_000)
    .describe('how long a snapshot is kept for a peer that has stopped fetching it'),
  closeMs: z
    .int()
    .min(100)
    .max(600_000)
    .default(10_000)
    .describe('how long a replica may take to shut down gracefully; then it exits at once'),
});

const limitsSchema = z.strictObject({
  valueBytes: z
    .int()
    .min(1)
    .max(4_194_304)
    .default(1_048_576)
    .describe('maximum size of a value; with listen.etcd.port the default is 1572864'),
  etcdTxnOperations: z
    .int()
    .min(1)
    .max(MAX_TRANSACTION_PARTS)
    .default(ETCD_TXN_OPERATIONS)
    .describe(
      'how many comparisons a Txn on the etcd port may have, and how many operations in each branch',
    ),
  slotBytes: z
    .int()
    .min(1)
    .max(4_194_304)
    .default(1_048_576)
    .describe(
      'maximum size of the batch of commands in one slot; a larger command gets a slot of its own',
    ),
  proposalWindow: z
    .int()
    .min(1)
    .max(128)
    .default(8)
    .describe('how many slots a leader may propose beyond the last chosen one'),
  pendingBytes: z
    .int()
    .min(8_388_608)
    .default(67_108_864)
    .describe(
      'total size of the client commands that are waiting for a response; beyond it, new ones ' +
        'are refused with 503; the default is lower with less than 2 GiB of memory',
    ),
  peerQueueBytes: z
    .int()
    .min(8_388_608)
    .default(33_554_432)
    .describe(
      'total size of the messages that are queued for one peer; beyond it, new ones are dropped; ' +
        'the default is lower with less than 2 GiB of memory',
    ),
  stateCacheBytes: z
    .int()
    .min(0)
    .default(167_772_160)
    .describe(
      'memory for recently used items; the default is lower with less than 2 GiB of memory',
    ),
  historyRevisions: z
    .int()
    .min(0)
    .default(UNDO_HISTORY.limits.historyRevisions)
    .describe('how many old revisions are kept; see timing.historyMs'),
  historyBytes: z
    .int()
    .min(0)
    .default(1_073_741_824)
    .describe('total size of the old items that are kept; see timing.historyMs'),
  logSlots: z
    .int()
    .min(0)
    .default(100_000)
    .describe(
      'how many applied slots stay in the log for peers that are behind; a slot stays while ' +
        'it is within logSlots, logBytes and timing.logAgeMs, or within logChainBytes',
    ),
  logBytes: z
    .int()
    .min(0)
    .default(268_435_456)
    .describe('total size of the applied slots that stay in the log; see logSlots'),
  logChainBytes: z
    .int()
    .min(0)
    .default(67_108_864)
    .describe(
      'total size of the newest slots, which always stay in the log and are checked at each ' +
        'start; keep it at 32 MiB or more',
    ),
  logHeldBytes: z
    .int()
    .min(0)
    .default(4_294_967_296)
    .describe(
      'total size of the slots that stay in the log while a peer fetches a snapshot, if the ' +
        'disk has space',
    ),
  snapshotChunkBytes: z
    .int()
    .min(1)
    .max(4_194_304)
    .default(1_048_576)
    .describe('maximum size of each chunk of a snapshot for a peer'),
  snapshotBytesPerSecond: z
    .int()
    .min(1_000)
    .default(134_217_728)
    .describe('maximum rate at which snapshots are read, for all peers together'),
  listItems: z
    .int()
    .min(1)
    .max(100_000)
    .default(10_000)
    .describe('maximum number of items on one page of a list'),
  memoryBytes: z
    .int()
    .min(1_048_576)
    .exactOptional()
    .describe(
      'memory that the replica may use: it sizes its caches and buffers from it, and refuses ' +
        'new keys before they fill it; defaults to the lowest limit of its cgroup and ' +
        'parent cgroups, or else the memory of the machine',
    ),
  diskSoftBytes: z
    .int()
    .min(0)
    .default(1_073_741_824)
    .describe('free disk space below which a replica warns'),
  diskHardBytes: z
    .int()
    .min(0)
    .default(134_217_728)
    .describe('free disk space below which writes are refused with 507; deletes still work'),
  diskReserveBytes: z
    .int()
    .min(0)
    .default(16_777_216)
    .describe(
      'size of a reserve file that is removed below diskHardBytes, to free space for deletes; ' +
        '0 for no file',
    ),
  clientConnections: z
    .int()
    .min(1)
    .default(10_000)
    .describe('maximum number of client connections; reduced if the open-file limit is low'),
  watches: z
    .int()
    .min(1)
    .default(131_072)
    .describe(
      'maximum number of open watches on each port; the default is lower with less than 2 GiB of memory',
    ),
});

const logSchema = z.strictObject({
  level: z.enum(LOG_LEVELS).default('info').describe('least severe level that is logged'),
  format: z
    .enum(['auto', 'json', 'pretty'])
    .default('auto')
    .describe('json, pretty, or auto: pretty on a terminal, otherwise JSON'),
});

/** Validates each setting on its own. setting-conflicts.ts checks them against each other. */
export const configSchema = z.strictObject({
  replicaId: replicaId.describe('id of this replica among the members, from 1'),
  dataDir: z
    .string()
    .min(1)
    .describe('directory for the data of this replica; replicas cannot share one'),
  relativePaths: z
    .enum(['cwd', 'file'])
    .default('cwd')
    .describe(
      'base of relative paths in the configuration file: cwd, the working directory, or file, ' +
        'the folder of that file',
    ),
  listen: listenSchema.prefault({}),
  members: z
    .array(memberSchema)
    .min(1)
    .max(MAX_MEMBERS)
    .describe(
      'initial members of the cluster, the same list on every replica; once the cluster ' +
        'exists, change them through the API',
    ),
  secretFile: z
    .string()
    .min(1)
    .exactOptional()
    .describe(
      'file with the secret of the cluster, readable only by its owner; or set SYNOD_SECRET',
    ),
  previousSecretFile: z
    .string()
    .min(1)
    .exactOptional()
    .describe(
      'file with a second secret that is accepted too, while the secret of the cluster is being ' +
        'changed; or set SYNOD_PREVIOUS_SECRET',
    ),
  adminTokenFile: z
    .string()
    .min(1)
    .exactOptional()
    .describe(
      'file with the admin token, which turns on access control, readable only by its owner; ' +
        'or set SYNOD_ADMIN_TOKEN',
    ),
  jwt: jwtSchema.prefault({}),
  allowedHosts: z
    .array(allowedHost)
    .exactOptional()
    .describe(
      'additional host names that browsers may use for this replica, such as a proxy name, ' +
        'separated by commas; *.example.com matches all subdomains',
    ),
  tls: tlsSchema.prefault({}),
  quorums: quorumsSchema.describe('quorum sizes; majorities by default'),
  mayFound: z
    .boolean()
    .default(true)
    .describe('whether empty replicas may found a new cluster; if not, they can only join one'),
  foundedFile: z
    .string()
    .min(1)
    .exactOptional()
    .describe(
      'file outside dataDir in which the replica records its cluster; while it exists, the ' +
        'replica founds no other. By default founded/NAME.id beside NAME.json, or else a file in ' +
        '~/.local/state/synod/founded, or else DATA_DIR.founded',
    ),
  autoRejoin: z
    .boolean()
    .default(false)
    .describe('whether a member that lost its data directory rejoins without an operator'),
  leaseReads: z
    .boolean()
    .default(false)
    .describe(
      'whether the leader may answer ?consistency=lease by its clock, without asking the ' +
        'others; must be the same on every replica',
    ),
  defaultConsistency: z
    .enum(['linearizable', 'lease'])
    .default('linearizable')
    .describe('the consistency of reads that name none, on the client and etcd ports'),
  timing: timingSchema.prefault({}),
  limits: limitsSchema.prefault({}),
  log: logSchema.prefault({}),
});

export type Config = Readonly<z.output<typeof configSchema>>;

function isHost(text: string): boolean {
  return isIP(text) !== 0 || /^[^\s:/[\]]+$/.test(text);
}
