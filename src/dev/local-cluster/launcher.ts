/** Runs a local cluster's replicas, and injects the faults requested on its control socket. */
import { messageOf } from '../../runtime/errors.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { LinkTable } from '../links/fault-table.ts';
import type { Credentials } from '../processes/replica-requests.ts';
import { isReadyOrRemoved, passesProbe } from '../processes/replica-status.ts';
import { poll } from '../processes/wait.ts';
import { type ControlResponse, type ControlRequest, openControlSocket } from './control.ts';
import { addressesOf, noteLinks, type ClusterShape, type ReplicaAddress } from './data-folder.ts';
import { LinksProcess } from './links-process.ts';
import { LocalReplica, type ReplicaEvents } from './local-replica.ts';
import { ReplicaHarm } from './replica-harm.ts';
import type { ProcessAction } from './running-cluster.ts';
import type { ListeningSocket } from './unix-socket.ts';

export interface LauncherEvents extends ReplicaEvents {
  onLinksEvent(text: string): void;
}

export interface LauncherSettings {
  /** Command-line flags passed to every replica. */
  readonly flags: readonly string[];
  /** The replicas' credentials, shared with anyone who can use the control socket. */
  readonly credentials: Credentials;
}

export class Launcher {
  readonly addresses: readonly ReplicaAddress[];
  readonly #folder: string;
  #credentials: Credentials;
  readonly #replicas: readonly LocalReplica[];
  readonly #harms: ReadonlyMap<number, ReplicaHarm>;
  readonly #links: LinksProcess;
  #socket: ListeningSocket | undefined;
  #isStopping = false;
  /** Requests are executed one after another. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(
    folder: string,
    shape: ClusterShape,
    events: LauncherEvents,
    { credentials, flags }: LauncherSettings,
  ) {
    this.#folder = folder;
    this.#credentials = credentials;
    this.addresses = addressesOf(shape);
    this.#replicas = this.addresses.map(
      (address) => new LocalReplica(folder, address, events, flags),
    );
    this.#harms = new Map(
      this.#replicas.map((replica) => [replica.id, new ReplicaHarm(replica, folder)]),
    );
    const onEvent = (text: string) => events.onLinksEvent(text);
    this.#links = new LinksProcess({ folder, addresses: this.addresses, onEvent });
  }

  /**
   * Locks the folder; call it before changing anything there. Resolves to false if another launcher
   * holds the lock.
   */
  async lock(): Promise<boolean> {
    this.#socket = await openControlSocket(this.#folder, (request) => {
      const answer = this.#last.then(() => this.#execute(request));
      this.#last = answer.catch(() => undefined);
      return answer;
    });
    return this.#socket !== undefined;
  }

  /** Starts the link proxies. Call it before `start` if peer traffic is routed through them. */
  openLinks(): Promise<void> {
    return this.#links.open();
  }

  /** Shares an admin token that was not known when the launcher was created. */
  shareToken(token: string): void {
    this.#credentials = { ...this.#credentials, token };
  }

  start(): void {
    for (const replica of this.#replicas) replica.start();
  }

  /** Waits until all replicas, except removed ones, are ready. Resolves to false on timeout. */
  async becomeReady(limitMs: number): Promise<boolean> {
    const isDone = await poll(limitMs, async () => {
      const answers = await Promise.all(
        this.addresses.map(
          async ({ clientUrl }) => (await passesProbe(clientUrl)) || isReadyOrRemoved(clientUrl),
        ),
      );
      return this.#isStopping || answers.every(Boolean);
    });
    return isDone === true && !this.#isStopping;
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#replicas.map((replica) => replica.stop()));
    await this.#links.close();
    this.#socket?.close();
  }

  /** Kills the replicas and the link proxies without waiting for them to exit. */
  killNow(): void {
    for (const replica of this.#replicas) replica.signal('SIGKILL');
    this.#links.killNow();
  }

  async #execute(request: ControlRequest): Promise<ControlResponse> {
    if (this.#isStopping) return { ok: false, message: 'the cluster is stopping' };
    try {
      return await this.#answer(request);
    } catch (error) {
      return { ok: false, message: messageOf(error) };
    }
  }

  async #answer(request: ControlRequest): Promise<ControlResponse> {
    switch (request.do) {
      case 'status':
        return this.#status();
      case 'openLinks':
        if (this.addresses.some(({ peerUrl }) => peerUrl.startsWith('https:'))) {
          throw new Error(
            'links must read the messages of the peers: use a cluster without tls.peer',
          );
        }
        await this.#links.open();
        noteLinks(this.#folder, true);
        return { ok: true, message: 'the links are open' };
      case 'closeLinks':
        noteLinks(this.#folder, false);
        await this.#links.close();
        return { ok: true, message: 'the links are closed' };
      case 'setLinks':
        return this.#setLinks(request.links, request.before);
      case 'harm':
        return { ok: true, message: await this.#harmOf(request.replica).inflict(request.harm) };
      case 'undoHarm':
        return { ok: true, message: (await this.#harmOf(request.replica).undo()) ?? '' };
      case 'kill':
      case 'restart':
      case 'pause':
      case 'resume': {
        const replica = this.#replicas.find(({ id }) => id === request.replica);
        if (replica === undefined) throw new Error(`there is no replica ${request.replica}`);
        return { ok: true, message: await ACTIONS[request.do](replica) };
      }
      default:
        return unreachable(request);
    }
  }

  #harmOf(id: number): ReplicaHarm {
    const harm = this.#harms.get(id);
    if (harm === undefined) throw new Error(`there is no replica ${id}`);
    return harm;
  }

  async #setLinks(table: LinkTable, before?: LinkTable): Promise<ControlResponse> {
    if (!this.#links.isOpen) return { ok: false, message: 'the links are not open' };
    const answer = await this.#links.set(table, before);
    return { ok: answer.ok || answer.isOvertaken === true, message: answer.message, links: answer };
  }

  async #status(): Promise<ControlResponse> {
    const replicas = this.#replicas.map((replica) => {
      const { clientUrl, id, state } = replica;
      const harm = this.#harmOf(id).words;
      return {
        id,
        state,
        clientUrl,
        ...(replica.isRunning() && { pid: replica.child.pid }),
        ...(harm.length > 0 && { harm }),
      };
    });
    const message = `${replicas.length} replicas, started by process ${process.pid}`;
    const links = await this.#links.show();
    const answer = {
      ok: true,
      message,
      launcherPid: process.pid,
      replicas,
      credentials: this.#credentials,
    };
    return links === undefined ? answer : { ...answer, links };
  }
}

/** Handlers for process faults. Each returns a summary, or throws if the fault does not apply. */
const ACTIONS: Readonly<
  Record<ProcessAction, (replica: LocalReplica) => string | Promise<string>>
> = { kill, restart, pause, resume };

async function kill(replica: LocalReplica): Promise<string> {
  const { id, state } = replica;
  if (state === 'killed') throw new Error(`replica ${id} is already down`);
  const wasRunning = replica.isRunning();
  await replica.kill();
  const how = wasRunning ? `was killed (SIGKILL to process ${replica.child.pid})` : 'was down';
  return `replica ${id} ${how}; it stays down`;
}

async function restart(replica: LocalReplica): Promise<string> {
  const { id, state } = replica;
  if (state === 'paused') {
    throw new Error(`replica ${id} is paused: resume it, or kill it first`);
  }
  if (state === 'running') await replica.stop();
  replica.start();
  const how = state === 'running' ? 'was stopped (SIGTERM) and started' : 'was started';
  return `replica ${id} ${how} as process ${replica.child.pid}`;
}

function pause(replica: LocalReplica): string {
  const { id, state } = replica;
  if (!replica.pause()) throw new Error(`replica ${id} is not running: ${state}`);
  return `replica ${id} was paused (SIGSTOP to process ${replica.child.pid})`;
}

function resume(replica: LocalReplica): string {
  const { id, state } = replica;
  if (!replica.resume()) throw new Error(`replica ${id} is not paused: ${state}`);
  return `replica ${id} was resumed (SIGCONT to process ${replica.child.pid})`;
}
