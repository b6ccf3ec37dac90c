/**
 * The files of an archive (docs/internals/archive-format.md).
 *
 * Base backups and log files are immutable, and the Paxos log determines their content. So two
 * writers need no lock: their files merely overlap. Each cluster has a folder named by its id.
 */
import { z } from 'zod';
import type { Slot } from '../paxos/command.ts';
import { NewerFormatError, StorageError } from '../storage/database/storage-error.ts';
import { inputStream } from '../recovery/input-stream.ts';
import { type DecodedLog, decodeLogFile, type LogFile } from '../storage/log/log-file.ts';
import { parseJson } from '../storage/state/backup-file.ts';
import { type ByteStream, type OpenedBackup, withBackup } from '../recovery/backup-streams.ts';
import { type Label, nameOf, padded, type Piece, pieceOf, type Position } from './archive-names.ts';
import { BackupError } from './backup-error.ts';
import { decrypted, type Identity } from './encryption.ts';
import { readAhead } from './read-ahead.ts';
import { collect, isMissing, type ObjectStore, StoreError } from './stores/object-store.ts';

const LARGE_LOG_BYTES = 512 * 1024;
/** Log files are grouped by this many leading digits of their last slot: 10,000 slots a folder. */
const FOLDER_DIGITS = 12;
/** The content of a file whose name says everything. Some S3 servers take an empty one for a folder. */
const BLANK = Buffer.from('\n');

const count = z.int().nonnegative();
const positionSchema = z.object({
  slot: count,
  revision: count,
  wallMs: count,
  run: count.optional(),
  digest: z.string().optional(),
});

export class Archive {
  readonly store: ObjectStore;
  readonly clusterId: string;
  readonly recipients: readonly string[];
  readonly #identity: Identity | undefined;
  readonly #latestJson: string;
  readonly #suffix: string;
  /** The file in `ends/` that this process has written last. */
  #ownEnd: string | undefined;

  constructor(
    store: ObjectStore,
    { clusterId, recipients }: Pick<Archive, 'clusterId' | 'recipients'>,
    identity?: Identity,
  ) {
    this.store = store;
    this.clusterId = clusterId;
    this.recipients = recipients;
    this.#identity = identity;
    this.#latestJson = `${clusterId}/latest.json`;
    this.#suffix = recipients.length > 0 ? '.age' : '';
  }

  /** Where the last archived slot is recorded, to detect the loss of the newest log files. */
  get latestName(): string {
    return this.store.mayKeepVersions ? `${this.clusterId}/ends/` : this.#latestJson;
  }

  refuseOtherCluster(clusterId: string): void {
    if (clusterId !== this.clusterId) throw otherCluster(this.store, this.clusterId, clusterId);
  }

  /** Throws unless the files can be decrypted, so that a wrong key is not mistaken for damage. */
  requireIdentity(): void {
    const { recipients } = this;
    if (
      recipients.length === 0 ||
      recipients.some((one) => this.#identity?.recipients.includes(one))
    )
      return;
    const other = this.#identity === undefined ? '' : ', and the identity file has another key';
    throw new BackupError(
      'needs-identity',
      `the archive is encrypted to ${recipients.join(' and ')}${other}`,
    );
  }

  /** Stores a base, and then a receipt with its size, which is not known in time for its name. */
  async writeBase({ clusterMs, ...base }: Label, content: ByteStream): Promise<void> {
    let writtenBytes = 0;
    async function* counted(): ByteStream {
      for await (const chunk of content) {
        writtenBytes += chunk.length;
        yield chunk;
      }
    }
    await this.store.write(
      `${this.clusterId}/bases/${nameOf(base)}.backup.gz${this.#suffix}`,
      counted(),
    );
    const receipt = nameOf({ writtenBytes, clusterMs, ...base });
    await this.#add(`${this.clusterId}/receipts/${receipt}.receipt`, BLANK);
  }

  /** Returns the file's name. */
  async writeLog(label: Label, content: Buffer): Promise<string> {
    const name = `${this.#logFolder(label.slot)}${nameOf(label)}.log${this.#suffix}`;
    await this.#add(name, content);
    return name;
  }

  /** Where versions may be capped or locked, each end gets a new name instead of replacing a file. */
  async writeLatest({ digest, revision, run, slot, wallMs }: Position): Promise<void> {
    const end = { slot, revision, wallMs, run, digest };
    if (!this.store.mayKeepVersions) return this.store.write(this.#latestJson, jsonOf(end));
    const [name, before = this.#latestJson] = [
      `${this.latestName}${nameOf(end)}.end`,
      this.#ownEnd,
    ];
    if (name === before) return;
    await this.#add(name, BLANK);
    this.#ownEnd = name;
    // If it is locked, retention deletes it later, or reports why it cannot.
    await this.store.remove(before).catch(() => undefined);
  }

  /** Reads the last archived position; `undefined` if its record is missing or damaged. */
  async latest(): Promise<Position | undefined> {
    const json =
      (await this.store.has(this.#latestJson)) && (await readJson(this.store, this.#latestJson));
    let latest: Position | undefined = positionSchema.safeParse(json).data;
    for await (const end of this.#list('ends')) {
      if (latest === undefined || (end.slot - latest.slot || end.wallMs - latest.wallMs) > 0)
        latest = end;
    }
    return latest;
  }

  /** Lists the base backups with what their receipts say, oldest first. */
  async bases(): Promise<readonly Piece[]> {
    const receipts = new Map<string, Piece>();
    for await (const one of this.#list('receipts')) receipts.set(`${one.slot} ${one.wallMs}`, one);
    const bases: Piece[] = [];
    for await (const base of this.#list('bases')) {
      const receipt = receipts.get(`${base.slot} ${base.wallMs}`);
      bases.push({ ...base, writtenBytes: receipt?.writtenBytes, clusterMs: receipt?.clusterMs });
    }
    return bases.toSorted((a, b) => a.slot - b.slot || (a.clusterMs ?? 0) - (b.clusterMs ?? 0));
  }

  /** Lists the log files that end after `slot`, sorted by their last slot. */
  logAfter(slot: Slot): AsyncIterable<Piece> {
    return this.#list('log', this.#logFolder(slot + 1) + padded(slot + 1));
  }

  /** The usable log files that continue from a slot without a gap. They may overlap. */
  async *chainAfter(slot: Slot, isUsable: (piece: Piece) => boolean): AsyncIterable<Piece> {
    let reached = slot;
    for await (const piece of this.logAfter(slot)) {
      if (piece.first > reached + 1 || piece.slot <= reached || !isUsable(piece)) continue;
      reached = piece.slot;
      yield piece;
    }
  }

  /** The log files, receipts and ends that a restore from this base or a later one does not need. */
  async *filesBefore(base: Piece): AsyncIterable<Piece> {
    const lastEnd = Math.min(base.slot, (await this.latest())?.slot ?? 0);
    const limits = { log: base.slot + 1, receipts: base.slot, ends: lastEnd };
    for (const [folder, limit] of Object.entries(limits)) {
      for await (const piece of this.#list(folder)) {
        if (piece.slot >= limit) break;
        yield piece;
      }
    }
  }

  withBase<Result>(piece: Piece, use: (base: OpenedBackup) => Promise<Result>): Promise<Result> {
    return withBackup(inputStream('it', this.#read(piece)), (base) => {
      const { clusterId, slot } = base.head;
      if (clusterId !== this.clusterId || slot !== piece.slot) throw misnamed();
      return use(base);
    });
  }

  /** Yields each log file with the promise of its content. */
  readLogs(pieces: AsyncIterable<Piece>): AsyncIterable<readonly [Piece, Promise<LogFile>]> {
    return readAhead(
      pieces,
      (piece) => this.readLog(piece),
      ({ bytes }) => bytes > LARGE_LOG_BYTES,
    );
  }

  async readLog(piece: Piece): Promise<DecodedLog & { readonly bytes: number }> {
    const content = Buffer.concat(await collect(this.#read(piece)));
    const file = { bytes: content.length, ...decodeLogFile(content) };
    const { clusterId, first, last } = file.head;
    if (clusterId !== this.clusterId || first !== piece.first || last !== piece.slot)
      throw misnamed();
    return file;
  }

  /** Throws if a base that was listed is gone, so that a reader does not mistake that for damage. */
  async refuseIfPruned(base: Piece | undefined): Promise<void> {
    if (base === undefined || (await this.bases()).some(({ name }) => name === base.name)) return;
    throw new BackupError(
      'interrupted',
      'files of the archive were deleted while it was being read, as retention does',
      {
        hints: ['run the command again; to keep the oldest files, stop the writer first'],
      },
    );
  }

  /** Describes a damaged or missing archive file. Rethrows any other error, such as an outage. */
  damageOf({ name }: Piece, error: unknown): string {
    if (isMissing(error)) return `${this.store.locate(name)} is missing`;
    if (error instanceof StoreError && error.kind === 'unreadable') return error.message;
    if (!(error instanceof StorageError) || error instanceof NewerFormatError) throw error;
    return `${this.store.locate(name)} cannot be used: ${error.message}`;
  }

  #read({ name }: Piece): ByteStream {
    return decrypted(this.store.read(name), this.#identity);
  }

  /** A locked bucket refuses a name that another writer has used, for the same content. */
  async #add(name: string, content: Buffer): Promise<void> {
    await this.store.write(name, content).catch(async (error: unknown) => {
      const isRefused = error instanceof StoreError && error.kind === 'refused';
      if (!isRefused || !(await this.store.has(name))) throw error;
    });
  }

  async *#list(folder: string, after?: string): AsyncIterable<Piece> {
    for await (const object of this.store.list(`${this.clusterId}/${folder}/`, after)) {
      const piece = pieceOf(object);
      if (piece !== undefined) yield piece;
    }
  }

  #logFolder(slot: Slot): string {
    return `${this.clusterId}/log/${padded(slot).slice(0, FOLDER_DIGITS)}/`;
  }
}

export function otherCluster(store: ObjectStore, owner: string, clusterId: string): BackupError {
  return new BackupError(
    'other-cluster',
    `${store.locate('')} is the archive of cluster ${owner}, not of ${clusterId}`,
  );
}

function misnamed(): StorageError {
  return new StorageError('it has other slots than its name says, or is from another cluster');
}

export function jsonOf(value: object): Buffer {
  return Buffer.from(`${JSON.stringify(value)}\n`);
}

export async function readJson(store: ObjectStore, name: string): Promise<unknown> {
  return parseJson(
    Buffer.concat(await collect(store.read(name)))
      .toString()
      .trim(),
  );
}
