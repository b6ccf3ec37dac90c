/** Fetches snapshots and log slots for backups. Updates its endpoints as the membership changes. */
import { type Client, SynodError } from '../client/client.ts';
import type { StreamedResponse } from '../client/responses.ts';
import { messageOf } from '../runtime/errors.ts';
import type { Slot } from '../paxos/command.ts';
import { asBuffer } from '../storage/database/bytes.ts';
import { type DecodedLog, decodeLogFile, type LogHead } from '../storage/log/log-file.ts';
import type { ByteStream } from '../recovery/backup-streams.ts';
import { BackupError } from './backup-error.ts';
import { collect } from './stores/object-store.ts';

/** What an archive's writer asks of its cluster. */
export type Feed = Pick<ClusterFeed, keyof ClusterFeed>;

export interface GoodBackup {
  readonly clusterId: string;
  readonly ageMs: number;
  readonly everyMs: number;
  /** The name of its destination, if it has a schedule. */
  readonly destination?: string | undefined;
}

/** A download is given up if the replica sends nothing for this long. */
const SILENCE_MS = 60_000;
const LOG_SILENCE_MS = 5_000;

export class ClusterFeed {
  readonly #given: readonly string[];
  readonly #connect: (endpoints: readonly string[]) => Client;
  #endpoints: readonly string[];
  #client: Client;

  constructor(endpoints: readonly string[], connect: (endpoints: readonly string[]) => Client) {
    this.#given = endpoints;
    this.#connect = connect;
    this.#endpoints = endpoints;
    this.#client = connect(endpoints);
  }

  /** The cluster's newest slot. */
  async position(): Promise<LogHead> {
    return (await fetchLog(this.#client, undefined)).head;
  }

  /** Fetches the log starting at slot `from`; `undefined` if no reachable replica still has it. */
  async log(from: Slot): Promise<DecodedLog | undefined> {
    try {
      return await fetchLog(this.#client, from);
    } catch (error) {
      if (!(error instanceof SynodError && error.code === 'compacted')) throw error;
    }
    // Ask all replicas: the first one may have joined recently, and so lack the older slots.
    const asked = this.#endpoints.map(async (endpoint) => ({
      endpoint,
      log: await fetchLog(this.#connect([endpoint]), from),
    }));
    const found = await Promise.any(asked).catch(() => undefined);
    if (found !== undefined) this.#use([found.endpoint, ...this.#endpoints]);
    return found?.log;
  }

  async *snapshot(signal: AbortSignal): ByteStream {
    yield* download(await this.#client.maintenance.snapshot({ signal }));
  }

  /** Adds the present members to the endpoints. Never moves from TLS to plain HTTP. */
  async learnMembers(): Promise<void> {
    const { members } = await this.#client.cluster.status();
    const needsTls = this.#given.some((url) => url.startsWith('https:'));
    const urls = members
      .map(({ clientUrl }) => clientUrl)
      .filter((url) => !needsTls || url.startsWith('https:'));
    if (urls.some((url) => !this.#endpoints.includes(url))) this.#use([...this.#given, ...urls]);
  }

  record(backup: GoodBackup): Promise<void> {
    return recordBackup(this.#client, backup);
  }

  #use(endpoints: readonly string[]): void {
    this.#endpoints = [...new Set(endpoints)];
    this.#client = this.#connect(this.#endpoints);
  }
}

/** Tells the cluster that a backup succeeded. */
export async function recordBackup(client: Client, backup: GoodBackup): Promise<void> {
  const { ageMs, destination, everyMs } = backup;
  const { clusterId } = await client.cluster.status();
  if (clusterId !== backup.clusterId)
    throw new BackupError('interrupted', 'the replica that answered is not in that cluster');
  await client.maintenance.recordBackup({ ageMs: Math.ceil(ageMs), everyMs, destination });
}

export async function* download(response: StreamedResponse, silenceMs = SILENCE_MS): ByteStream {
  try {
    for await (const piece of response.pieces(silenceMs)) yield asBuffer(piece);
  } catch (error) {
    throw new BackupError(
      'interrupted',
      `the backup from ${response.endpoint} failed: ${messageOf(error)}`,
      { hints: ['take another; if that fails too, see the log of the replica'] },
    );
  }
}

async function fetchLog(client: Client, from: Slot | undefined): Promise<DecodedLog> {
  const response = await client.maintenance.backupLog({ from });
  return decodeLogFile(Buffer.concat(await collect(download(response, LOG_SILENCE_MS))));
}
