/**
 * The files of the web UI at `/ui/`. They are read when somebody first opens it, compressed once, and
 * then kept in memory.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';

export type Coding = 'br' | 'gzip' | 'identity';

const TYPES: ReadonlyMap<string, string> = new Map([
  ['.css', 'text/css; charset=utf-8'],
  ['.html', 'text/html; charset=utf-8'],
  ['.js', 'text/javascript; charset=utf-8'],
]);
const START = 'index.html';
/** The Paxos course as one HTML file. The server extracts scripts from it for the web UI too. */
export const COURSE = 'learn.html';
const INNER_SCRIPT = /<script type="text\/plain" data-file="([\w-]+\.js)">(.*?)<\/script>/gs;
/** Matches file names with a content hash from the bundler. These files are immutable. */
const HASHED_NAME = /-[\w-]{8}\.(?:css|html|js)$/;
const TAG_LENGTH = 16;
/** Higher Brotli levels take many times as long, and save only a few percent. */
const BROTLI_LEVEL = 9;

const compressors = { br: promisify(brotliCompress), gzip: promisify(gzip) };

export class WebUiFile {
  readonly type: string;
  /** The file's ETag. It is weak because all content encodings share it. */
  readonly tag: string;
  readonly isImmutable: boolean;
  readonly #bytes: Buffer;
  readonly #coded = new Map<Coding, Promise<Uint8Array>>();

  constructor(name: string, type: string, bytes: Buffer) {
    this.type = type;
    const hash = createHash('sha256').update(bytes).digest('hex').slice(0, TAG_LENGTH);
    this.tag = `W/"${hash}"`;
    this.isImmutable = HASHED_NAME.test(name);
    this.#bytes = bytes;
  }

  coded(coding: Coding): Promise<Uint8Array> {
    const known = this.#coded.get(coding) ?? this.#code(coding);
    this.#coded.set(coding, known);
    return known;
  }

  #code(coding: Coding): Promise<Uint8Array> {
    if (coding === 'identity') return Promise.resolve(this.#bytes);
    if (coding === 'gzip') return compressors.gzip(this.#bytes);
    const params = { [constants.BROTLI_PARAM_QUALITY]: BROTLI_LEVEL };
    return compressors.br(this.#bytes, { params });
  }
}

export class WebUiFiles {
  readonly #folder: string | undefined;
  #files: Promise<ReadonlyMap<string, WebUiFile>> | undefined;

  constructor(folder: string | undefined) {
    this.#folder = folder;
  }

  /**
   * Finds a file by name among those loaded from the folder, which rules out path traversal.
   * Rejects if they cannot be read, and retries on the next call, since a build may be under way.
   */
  async find(name: string): Promise<WebUiFile | undefined> {
    this.#files ??= readFiles(this.#folder);
    try {
      return (await this.#files).get(name === '' ? START : name);
    } catch (error) {
      this.#files = undefined;
      throw error;
    }
  }
}

async function readFiles(folder: string | undefined): Promise<ReadonlyMap<string, WebUiFile>> {
  if (folder === undefined) throw new Error('this server has no folder for the web UI');
  const names = await readdir(folder);
  // The bundler writes index.html last, so without it the build is incomplete.
  if (!names.includes(START)) throw new Error(`${folder} has no ${START}`);
  const files = new Map<string, WebUiFile>();
  const add = (name: string, bytes: Buffer): void => {
    const type = TYPES.get(path.extname(name));
    if (type !== undefined) files.set(name, new WebUiFile(name, type, bytes));
  };
  const reads = names
    .filter((name) => TYPES.has(path.extname(name)))
    .map(async (name) => {
      const bytes = await readFile(path.join(folder, name));
      add(name, bytes);
      if (name !== COURSE) return;
      for (const [, inner = '', script = ''] of bytes.toString().matchAll(INNER_SCRIPT)) {
        add(inner, Buffer.from(script));
      }
    });
  await Promise.all(reads);
  return files;
}

/** Picks the best content encoding that the client's `Accept-Encoding` allows. */
export function codingFor(accepted: string | readonly string[] | undefined): Coding {
  const offers = String(accepted ?? '')
    .toLowerCase()
    .split(',')
    .map((offer) => offer.replaceAll(/\s/g, ''));
  const takes = (coding: Coding): boolean =>
    offers.some((offer) => {
      const [name, quality = 'q=1'] = offer.split(';');
      return name === coding && !/^q=0(?:\.0*)?$/.test(quality);
    });
  if (takes('br')) return 'br';
  return takes('gzip') ? 'gzip' : 'identity';
}
