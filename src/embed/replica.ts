/// <reference lib="esnext.disposable" preserve="true" />
/** A persistent replica that runs alongside an application and is restarted when it fails. */
import path from 'node:path';
import { type Client, connect, type ConnectOptions } from '../client/client.ts';
import { pause } from '../client/cutoff.ts';
import { readFileText } from '../config/text-encoding.ts';
import { type Child, findProgram, type LogEntry, startChild } from './child-process.ts';

interface Address {
  readonly host?: string;
  readonly port?: number;
}

interface PortTls {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile?: string;
  readonly requireCertificate?: boolean;
  readonly allowPlainText?: boolean;
}

type JwtValue = string | number | boolean;

interface JwtClaims {
  readonly [name: string]: JwtValue | readonly JwtValue[] | JwtClaims;
}

interface JwtIssuer {
  readonly issuer: string;
  readonly audience: string;
  readonly keysFile?: string;
  readonly keysUrl?: string;
  readonly caFile?: string;
  readonly keysTokenFile?: string;
  readonly rules: readonly {
    readonly subject?: string;
    readonly claims?: JwtClaims;
    readonly token: string;
  }[];
}

/** The settings of a configuration file (docs/guide/configuration.md). */
export interface FileSettings {
  readonly replicaId: number;
  readonly dataDir: string;
  readonly members: readonly {
    readonly id: number;
    readonly peerUrl: string;
    readonly clientUrl: string;
  }[];
  /** The addresses to listen on. Ports default to those in this replica's entry in `members`. */
  readonly listen?: {
    readonly client?: Address & { readonly open?: boolean };
    readonly peer?: Address;
    readonly etcd?: Address & { readonly url?: string; readonly version?: string };
    readonly probe?: Address & { readonly open?: boolean };
  };
  readonly secretFile?: string;
  readonly previousSecretFile?: string;
  readonly adminTokenFile?: string;
  readonly jwt?: { readonly issuers?: readonly JwtIssuer[] };
  readonly allowedHosts?: readonly string[];
  readonly tls?: {
    readonly minVersion?: 'TLSv1.2' | 'TLSv1.3';
    readonly client?: PortTls;
    readonly peer?: PortTls;
  };
  readonly quorums?: { readonly phase1?: number; readonly phase2?: number };
  readonly mayFound?: boolean;
  readonly foundedFile?: string;
  readonly autoRejoin?: boolean;
  readonly leaseReads?: boolean;
  readonly defaultConsistency?: 'linearizable' | 'lease';
  readonly timing?: Readonly<Record<string, number>>;
  readonly limits?: Readonly<Record<string, number>>;
  readonly log?: { readonly level?: 'debug' | 'info' | 'warn' | 'error' };
}

export interface ReplicaSettings extends FileSettings {
  /** The secret of the cluster, in place of `secretFile`. */
  readonly secret?: string | undefined;
  /** Turns on access control, in place of `adminTokenFile`. */
  readonly adminToken?: string | undefined;
  /** Options for `replica.client`. By default it uses the admin token and the CA in `tls`. */
  readonly client?: ConnectOptions | undefined;
  /** Called for each log line. If omitted, the log is discarded. */
  readonly onLog?: ((entry: LogEntry) => void) | undefined;
  /** Called when the replica has failed and is about to be restarted. */
  readonly onFailure?: ((error: Error) => void) | undefined;
}

export interface Replica extends AsyncDisposable {
  /** A client for the whole cluster that tries this replica first. Its calls need a majority. */
  readonly client: Client;
  /** The replica's process id; `undefined` while it is not running. */
  readonly pid: number | undefined;
  /** Releases the client's locks, hands over leadership and stops the replica. Keeps its data. */
  close(): Promise<void>;
}

const FIRST_PAUSE_MS = 250;
const MAX_PAUSE_MS = 30_000;
/** A replica that ran this long counts as healthy, which resets the restart backoff. */
const HEALTHY_MS = 60_000;
const LOOPBACK = /^(?:127(?:\.\d+){3}|\[::1\])$/;

export class LastingReplica implements Replica {
  readonly client: Client;
  readonly #settings: ReplicaSettings;
  readonly #closing = new AbortController();
  readonly #kept: Promise<void>;
  #child: Child | undefined;

  static async start(settings: ReplicaSettings): Promise<Replica> {
    const launch = launcherOf(settings);
    const child = launch();
    const listening = new Promise<true>((resolve) => {
      child.process.on('message', (message) => message === 'listening' && resolve(true));
    });
    const first = await Promise.race([listening, child.ended]);
    if (first !== true) throw new Error(`startReplica: ${first?.message ?? 'it was stopped'}`);
    try {
      return new LastingReplica(settings, child, launch);
    } catch (error) {
      child.process.kill();
      await child.ended;
      throw error;
    }
  }

  private constructor(settings: ReplicaSettings, child: Child, launch: () => Child) {
    this.client = clientOf(settings);
    this.#settings = settings;
    this.#kept = this.#keepRunning(child, launch);
  }

  get pid(): number | undefined {
    return this.#child?.process.pid;
  }

  async close(): Promise<void> {
    await this.client.close();
    // Signal only once: a second signal would make the replica skip its graceful shutdown.
    if (!this.#closing.signal.aborted) this.#child?.process.kill();
    this.#closing.abort();
    await this.#kept;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #keepRunning(first: Child, launch: () => Child): Promise<void> {
    const { signal } = this.#closing;
    let pauseMs = FIRST_PAUSE_MS;
    for (let child = first; ; child = launch()) {
      const startedMs = performance.now();
      this.#child = child;
      const error = await child.ended;
      this.#child = undefined;
      if (signal.aborted) return;
      // Run the callback in a microtask, so that an exception in it cannot end this loop.
      if (error !== undefined) queueMicrotask(() => this.#settings.onFailure?.(error));
      if (performance.now() - startedMs > HEALTHY_MS) pauseMs = FIRST_PAUSE_MS;
      await pause(pauseMs, signal);
      if (signal.aborted) return;
      pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS);
    }
  }
}

/** Captures settings and absolute paths, so later mutations or a `chdir` do not affect restarts. */
function launcherOf(settings: ReplicaSettings): () => Child {
  const { adminToken, client: _client, onFailure: _onFailure, onLog, secret, ...file } = settings;
  const own = Array.isArray(file.members)
    ? settings.members.find((member) => member?.id === file.replicaId)
    : undefined;
  const listen = {
    ...file.listen,
    client: { ...addressOf(own?.clientUrl), ...file.listen?.client },
    peer: { ...addressOf(own?.peerUrl), ...file.listen?.peer },
  };
  const program = findProgram('replica-main.js');
  const json = JSON.stringify({ ...file, listen, log: { ...file.log, format: 'json' } });
  const argument: object = JSON.parse(json, (name, value: unknown) => {
    const isPath = /(?:Dir|File)$/.test(name) && typeof value === 'string' && value !== '';
    return isPath ? path.resolve(value) : value;
  });
  const variables = { SYNOD_SECRET: secret, SYNOD_ADMIN_TOKEN: adminToken };
  return () => startChild(program, { argument, variables, onLog });
}

/**
 * Derives a listen address from a URL: its port, and its host only if that is loopback. An invalid
 * URL is left for the replica to reject.
 */
function addressOf(url = ''): Address {
  if (URL.parse(url) === null) return {};
  const { hostname, port } = new URL(url);
  return {
    ...(LOOPBACK.test(hostname) && { host: hostname }),
    ...(port && { port: Number(port) }),
  };
}

function clientOf(settings: ReplicaSettings): Client {
  const { adminToken, adminTokenFile, client, members, replicaId, tls } = settings;
  const urls = members
    .toSorted((a, b) => Number(b.id === replicaId) - Number(a.id === replicaId))
    .map(({ clientUrl }) => clientUrl);
  const caFile = client?.fetch ? undefined : tls?.client && (tls.client.caFile ?? tls.peer?.caFile);
  return connect(urls, { token: adminToken ?? read(adminTokenFile), ca: read(caFile), ...client });
}

function read(file: string | undefined): string | undefined {
  return file === undefined ? undefined : readFileText(file);
}
