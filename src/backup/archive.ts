/**
 * The files of an archive (docs/internals/archive-format.md).
 *
 * Base backups and log files are immutable, and the Paxos log determines their content. So two
 * writers need no lock: their files merely overlap. Each cluster has a folder named by its id.
 */
import { z } from 'zod';
import type { Slot } from '../paxos/command.ts';
import { CommandError, EXIT, UsageError } from '../process/exit-status.ts';
import { NewerFormatError, StorageError } from '../storage/database/storage-error.ts';
import { inputStream } from '../storage/directory/input-stream.ts';
import { decodeLogFile, type LogFile } from '../storage/log/log-file.ts';
import { parseJson } from '../storage/state/backup-file.ts';
import { type ByteStream, type OpenedBackup, withBackup } from '../storage/state/backup-streams.ts';
import { decrypted, type Identity } from './encryption.ts';
import { readAhead } from './read-ahead.ts';
import { collect, isMissing, type ObjectStore, StoreError } from './stores/object-store.ts';

/** A moment that an archive has recorded. */
export interface Position {
  readonly slot: Slot;
  /** The store's revision after `slot`. May be too low if the archive writer was catching up. */
  readonly revision: number;
  readonly wallMs: number;
  /** The SHA-256 of the slot's command, if it is known. */
  readonly digest?: string | undefined;
}

/** An archive file: a base backup taken at `slot`, or a log file that ends with `slot`. */
export interface Piece extends Position {
  readonly name: string;
}

export interface LogPiece extends Piece {
  readonly first: Slot;
}

export const MANIFEST = 'archive.json';
const FORMAT = 'synod-archive';
const VERSION = 1;
const LARGE_LOG_BYTES = 512 * 1024;
const SLOT_DIGITS = 16;
/** Log files are grouped by this many leading digits of their last slot: 10,000 slots a folder. */
const FOLDER_DIGITS = 12;
const PIECE =
  /\/(\d{16})(?:-from-(\d+))?-r(\d+)-(\d{8}T\d{6}\.\d{3}Z)\.(?:log|backup\.gz)(?:\.age)?$/;

const count = z.int().nonnegative();
const formatSchema = z.object({ format: z.literal(FORMAT), version: count });
const manifestSchema = z.object({
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  recipients: z.array(z.string()).readonly(),
});
const positionSchema = z.object({
  slot: count,
  revision: count,
  wallMs: count,
  digest: z.string().optional(),
});

type Manifest = z.infer<typeof manifestSchema>;

/** Opens the archive in a store; `undefined` if there is none. */
export async function openArchive(
  store: ObjectStore,
  identity?: Identity,
): Promise<Archive | undefined> {
  if (!(await store.has(MANIFEST))) return undefined;
  const json = await readJson(store, MANIFEST);
  const { data: format } = formatSchema.safeParse(json);
  if (format !== undefined && format.version > VERSION) throw new NewerFormatError('the archive');
  const { data: manifest } = manifestSchema.safeParse(json);
  if (format !== undefined && manifest !== undefined) return new Archive(store, manifest, identity);
  throw new CommandError(EXIT.failed, `${store.locate(MANIFEST)} is damaged, or not from Synod`, [
    'docs/internals/archive-format.md says how to write it again',
  ]);
}

/** Opens or creates an archive for writing. Throws if its cluster or encryption keys differ. */
export async function claimArchive(store: ObjectStore, wanted: Manifest): Promise<Archive> {
  let archive = await openArchive(store);
  if (archive === undefined) {
    await store.create(MANIFEST, jsonOf({ format: FORMAT, version: VERSION, ...wanted }));
    archive = await openArchive(store);
  }
  if (archive === undefined)
    throw new CommandError(EXIT.failed, `${store.locate(MANIFEST)} is empty, or was not kept`);
  archive.refuseOtherCluster(wanted.clusterId);
  if (archive.recipients.join() === wanted.recipients.join()) return archive;
  const how =
    archive.recipients.length === 0
      ? 'is not encrypted'
      : `is encrypted to ${archive.recipients.join(' and ')}`;
  throw new UsageError(
    `${store.locate('')} ${how}`,
    'give the same --encrypt-to as before, or begin a new archive at another path',
  );
}

export class Archive {
  readonly store: ObjectStore;
  readonly clusterId: string;
  readonly recipients: readonly string[];
  /** The file that records the last archived slot, to detect the loss of the newest log files. */
  readonly latestName: string;
  readonly #identity: Identity | undefined;

  constructor(store: ObjectStore, { clusterId, recipients }: Manifest, identity?: Identity) {
    this.store = store;
    this.clusterId = clusterId;
    this.recipients = recipients;
    this.latestName = `${clusterId}/latest.json`;
    this.#identity = identity;
  }

  refuseOtherCluster(clusterId: string): void {
    if (clusterId === this.clusterId) return;
    throw new UsageError(
      `${this.store.locate('')} is the archive of cluster ${this.clusterId}, not of ${clusterId}`,
      'a new or restored cluster needs a new archive: name another path',
    );
  }

  /** Throws unless the files can be decrypted, so that a wrong key is not mistaken for damage. */
  requireIdentity(): void {
    const { recipients } = this;
    if (
      recipients.length === 0 ||
      recipients.some((one) => this.#identity?.recipients.includes(one))
    )
      return;
    const other = this.#identity === undefined ? '' : ', and --identity has another key';
    throw new UsageError(
      `the archive is encrypted to ${recipients.join(' and ')}${other}`,
      'name the file with its private key:  --identity FILE',
    );
  }

  baseName(position: Position): string {
    return `${this.clusterId}/bases/${padded(position.slot)}${this.#ending(position, 'backup.gz')}`;
  }

  logName(first: Slot, end: Position): string {
    return `${this.#logPrefix(end.slot)}-from-${first}${this.#ending(end, 'log')}`;
  }

  /** Lists the base backups, oldest first. */
  async bases(): Promise<readonly Piece[]> {
    const names = await collect(this.store.list(`${this.clusterId}/bases/`));
    return names.flatMap(({ name }) => pieceOf(name) ?? []);
  }

  /** Lists the log files that end after `slot`, sorted by their last slot. */
  async *logAfter(slot: Slot): AsyncIterable<LogPiece> {
    for await (const { name } of this.store.list(
      `${this.clusterId}/log/`,
      this.#logPrefix(slot + 1),
    )) {
      const piece = pieceOf(name);
      if (piece !== undefined && piece.slot > slot) yield piece;
    }
  }

  /** The log files that continue from a slot without a gap. They may overlap. */
  async *chainAfter(slot: Slot, without: ReadonlySet<string> = new Set()): AsyncIterable<LogPiece> {
    let reached = slot;
    for await (const piece of this.logAfter(slot)) {
      if (piece.first > reached + 1 || piece.slot === reached || without.has(piece.name)) continue;
      reached = piece.slot;
      yield piece;
    }
  }

  /** Reads the last archived position; `undefined` if latest.json is missing or damaged. */
  async latest(): Promise<Position | undefined> {
    if (!(await this.store.has(this.latestName))) return undefined;
    return positionSchema.safeParse(await readJson(this.store, this.latestName)).data;
  }

  writeLatest({ digest, revision, slot, wallMs }: Position): Promise<void> {
    return this.store.write(this.latestName, jsonOf({ slot, revision, wallMs, digest }));
  }

  withBase<Result>(piece: Piece, use: (base: OpenedBackup) => Promise<Result>): Promise<Result> {
    return withBackup(inputStream('it', this.#read(piece)), (base) => {
      const { clusterId, slot } = base.head;
      if (clusterId !== this.clusterId || slot !== piece.slot) throw misnamed();
      return use(base);
    });
  }

  /** Yields each log file with the promise of its content. */
  readLogs(pieces: AsyncIterable<LogPiece>): AsyncIterable<readonly [LogPiece, Promise<LogFile>]> {
    return readAhead(
      pieces,
      (piece) => this.#readLog(piece),
      ({ bytes }) => bytes > LARGE_LOG_BYTES,
    );
  }

  async #readLog(piece: LogPiece): Promise<LogFile & { readonly bytes: number }> {
    const content = Buffer.concat(await collect(this.#read(piece)));
    const file = { bytes: content.length, ...decodeLogFile(content) };
    const { clusterId, first, last } = file.head;
    if (clusterId !== this.clusterId || first !== piece.first || last !== piece.slot)
      throw misnamed();
    return file;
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

  #logPrefix(slot: Slot): string {
    return `${this.clusterId}/log/${padded(slot).slice(0, FOLDER_DIGITS)}/${padded(slot)}`;
  }

  #ending({ revision, wallMs }: Position, extension: string): string {
    const time = new Date(wallMs).toISOString().replaceAll(/[-:]/g, '');
    return `-r${revision}-${time}.${extension}${this.recipients.length > 0 ? '.age' : ''}`;
  }
}

export function momentText({ revision, wallMs }: Omit<Position, 'slot'>): string {
  return `revision ${revision} (${new Date(wallMs).toISOString()})`;
}

function pieceOf(name: string): LogPiece | undefined {
  const [, slot, first = slot, revision, time = ''] = PIECE.exec(name) ?? [];
  const wallMs = Date.parse(time.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
  if (Number.isNaN(wallMs)) return undefined;
  return { name, first: Number(first), slot: Number(slot), revision: Number(revision), wallMs };
}

function padded(slot: Slot): string {
  return String(slot).padStart(SLOT_DIGITS, '0');
}

function misnamed(): StorageError {
  return new StorageError('it has other slots than its name says, or is from another cluster');
}

function jsonOf(value: object): Buffer {
  return Buffer.from(`${JSON.stringify(value)}\n`);
}

async function readJson(store: ObjectStore, name: string): Promise<unknown> {
  return parseJson(
    Buffer.concat(await collect(store.read(name)))
      .toString()
      .trim(),
  );
}
