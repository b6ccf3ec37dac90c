/** A local cluster that faults can be injected into, run by the launcher or by Docker Compose. */
import { shellWord } from '../../client/shell-words.ts';
import type { CalledAs } from '../called-as.ts';
import type { LinksResponse, LinkTable } from '../links/fault-table.ts';
import { useCredentials } from '../processes/replica-requests.ts';
import { askLauncher, type ControlResponse, type ControlRequest, type Harm } from './control.ts';
import { addressesOf, dataFolder, readShape } from './data-folder.ts';

export type ProcessAction = 'kill' | 'restart' | 'pause' | 'resume';

export interface RunningReplica {
  readonly id: number;
  /** The process state, as named by the launcher or Docker. Both use `running` and `paused`. */
  readonly state: string;
  readonly clientUrl: string;
  /** The replica's pid; missing if it has none on this machine. */
  readonly pid?: number;
  /** Descriptions of the replica's active clock and disk faults. */
  readonly harm?: readonly string[];
}

/** The URLs at which peers can reach a replica. */
export interface PeerAddress {
  readonly id: number;
  readonly direct: string;
  readonly link: string;
}

/** Controls a cluster. Actions throw on failure, and a string result says what was done. */
export interface RunningCluster {
  /** Returns the command line that runs this `fault` action on this cluster. */
  faultCommand(action: string): string;
  replicas(): Promise<readonly RunningReplica[]>;
  execute(action: ProcessAction, id: number): Promise<string>;
  harm(id: number, harm: Harm): Promise<string>;
  /** Undoes any clock and disk faults, and describes them. It may have to stop the replica. */
  undoHarm(id: number): Promise<string | undefined>;
  peerAddresses(): Promise<readonly PeerAddress[]>;
  /** Returns the state of the link proxies, or `undefined` if they are not running. */
  links(): Promise<LinksResponse | undefined>;
  /** Starts the link proxies. Call it before routing any member's traffic through them. */
  openLinks(): Promise<void>;
  /** Replaces the link rules if they still equal `before`. Returns whether they were replaced. */
  changeLinks(before: LinkTable, table: LinkTable): Promise<boolean>;
  /** Removes the fault rules from all links. */
  healLinks(): Promise<void>;
  /** Stops the link proxies. Call it once no member's traffic is routed through them. */
  closeLinks(): Promise<void>;
}

/** `data` is the folder as the user named it; `undefined` for the default folder. */
export function launcherCluster(data: string | undefined, calledAs: CalledAs): RunningCluster {
  const folder = dataFolder(data, calledAs);
  const options = data === undefined ? '' : ` --data ${shellWord(data)}`;
  let hasCredentials = false;
  const ask = async (request: ControlRequest): Promise<ControlResponse> => {
    const response = await askLauncher(folder, request);
    if (response === undefined) throw new Error(`the launcher of ${folder} has ended`);
    if (!response.ok) throw new Error(response.message);
    if (response.credentials !== undefined && !hasCredentials) {
      hasCredentials = true;
      useCredentials(response.credentials, () =>
        console.error('the replicas need a token: start the cluster with its admin token'),
      );
    }
    return response;
  };
  return {
    faultCommand: (action) => `${calledAs.fault} ${action}${options}`,
    async replicas() {
      return (await ask({ do: 'status' })).replicas ?? [];
    },
    async execute(action, id) {
      return (await ask({ do: action, replica: id })).message;
    },
    async harm(id, harm) {
      return (await ask({ do: 'harm', replica: id, harm })).message;
    },
    async undoHarm(id) {
      const { message } = await ask({ do: 'undoHarm', replica: id });
      return message === '' ? undefined : message;
    },
    async peerAddresses() {
      const shape = readShape(folder);
      if (shape === undefined) throw new Error(`there is no cluster in ${folder}`);
      return addressesOf(shape).map(({ id, peerUrl: direct, linkUrl: link }) => ({
        id,
        direct,
        link,
      }));
    },
    async links() {
      return (await ask({ do: 'status' })).links;
    },
    async openLinks() {
      await ask({ do: 'openLinks' });
    },
    async changeLinks(before, links) {
      return (await ask({ do: 'setLinks', links, before })).links?.isOvertaken !== true;
    },
    async healLinks() {
      await ask({ do: 'setLinks', links: [] });
    },
    async closeLinks() {
      await ask({ do: 'closeLinks' });
    },
  };
}
