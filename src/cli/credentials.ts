/**
 * Loads the CLI's access token and TLS certificates. The files are reloaded when they change, so a
 * long-running command survives credential rotation.
 */
import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../runtime/errors.ts';
import { type Fetch, fetchOf, transportOf } from '../client/transport.ts';
import { FILE_VARIABLES as VARIABLES, isToken } from '../client/environment.ts';
import { fetchWith } from '../client/tls.ts';
import { UsageError } from '../process/exit-status.ts';
import { readNamed } from './input.ts';
import { readTlsFiles, type TlsFiles, type TlsNames } from './tls-files.ts';

export interface CredentialFiles extends TlsFiles {
  readonly tokenFile?: string | undefined;
}

/** Loaded credentials. `token` and `fetch` can be passed straight to `connect`. */
export interface Opened {
  readonly token: (() => string) | undefined;
  readonly fetch: Fetch;
  /** Returns the TLS certificates and key as PEM, for connections that bypass the Synod client. */
  readonly tls: () => ReturnType<typeof readTlsFiles>;
}

/** The token file is missing or empty, as it is until an agent has written it. */
export class NoTokenYet extends UsageError {}

export class Credentials {
  readonly files: CredentialFiles;
  readonly #options: CredentialFiles;
  readonly #note: (text: string) => void;
  #opened: Opened | undefined;

  constructor(
    options: CredentialFiles,
    environment: NodeJS.ProcessEnv,
    note: (text: string) => void,
  ) {
    const file = (name: keyof CredentialFiles): string | undefined =>
      options[name] ?? (environment[VARIABLES[name]] || undefined);
    this.files = {
      tokenFile: file('tokenFile'),
      cacert: file('cacert'),
      cert: file('cert'),
      key: file('key'),
    };
    this.#options = options;
    this.#note = note;
  }

  get hasTls(): boolean {
    return (this.files.cacert ?? this.files.cert) !== undefined;
  }

  get hasToken(): boolean {
    return this.files.tokenFile !== undefined;
  }

  /**
   * Environment variables that pass credentials to a child program, using absolute paths in case it
   * changes directory.
   */
  get environment(): Readonly<Record<string, string>> {
    const names = ['tokenFile', 'cacert', 'cert', 'key'] as const;
    return Object.fromEntries(
      names.flatMap((name) => {
        const file = this.files[name];
        return file === undefined ? [] : [[VARIABLES[name], path.resolve(file)]];
      }),
    );
  }

  /** Loads the credentials. Throws if their files are unreadable or invalid. */
  open(): Opened {
    this.#opened ??= this.#open();
    return this.#opened;
  }

  #open(): Opened {
    const { cacert, cert, key, tokenFile } = this.files;
    const options = this.#options;
    const own =
      (options.cert ?? options.key) === undefined ? VARIABLES : { cert: '--cert', key: '--key' };
    const names: TlsNames = {
      ...own,
      cacert: options.cacert === undefined ? VARIABLES.cacert : '--cacert',
    };
    const tokenName = options.tokenFile === undefined ? VARIABLES.tokenFile : '--token-file';
    // Use our own `fetch`: the platform's takes longer to load than a whole command takes to run.
    const tls = this.#latest([cacert, cert, key], () => {
      const pems = readTlsFiles(this.files, names);
      return { pems, send: fetchWith(pems) };
    });
    return {
      token:
        tokenFile === undefined
          ? undefined
          : this.#latest([tokenFile], () => readToken(tokenName, tokenFile)),
      fetch: fetchOf((url, request) => transportOf(tls().send)(url, request)),
      tls: () => tls().pems,
    };
  }

  /**
   * Returns a getter that reloads credential files when they change. It keeps the previous value if
   * a file is half written, or if the certificate and key do not match.
   */
  #latest<T>(named: readonly (string | undefined)[], read: () => T): () => T {
    const files = named.filter((file) => file !== undefined);
    let seen = versionOf(files);
    let value = read();
    return () => {
      const version = versionOf(files);
      if (version === seen) return value;
      seen = version;
      try {
        value = read();
      } catch (error) {
        const why = messageOf(error);
        this.#note(`synod: ${why}; still using the previous credentials`);
      }
      return value;
    };
  }
}

/** Fingerprints files to detect changes. Pipes cannot be reread, so they yield a constant. */
function versionOf(files: readonly string[]): string {
  try {
    const all = files.map((file) => statSync(file, { bigint: true }));
    if (!all.every((one) => one.isFile())) return 'pipe';
    return all.map(({ ctimeNs, ino, mtimeNs, size }) => [ino, size, mtimeNs, ctimeNs]).join();
  } catch {
    // Ignore the `stat` error, because reading the file will report it.
    return 'missing';
  }
}

function readToken(name: string, file: string): string {
  let token: string;
  try {
    token = readNamed(name, file).trim();
  } catch (error) {
    throw existsSync(file) ? error : new NoTokenYet(messageOf(error));
  }
  if (token === '') throw new NoTokenYet(`the token file ${file} is empty`);
  // Validate the token early, or a private key passed by mistake could leak in a `fetch` error.
  if (!isToken(token)) {
    throw new UsageError(`${file} is not a token file: a token is ASCII without whitespace`);
  }
  return token;
}
