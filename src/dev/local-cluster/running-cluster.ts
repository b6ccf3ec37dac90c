/**
 * A cluster on this machine to which faults can be done, run by the launcher or by Docker Compose.
 */
import type { CalledAs } from '../called-as.ts';
import type { LinksResponse, LinkTable } from '../links/link-rules.ts';
import { useCredentials } from '../processes/replica-requests.ts';
import { askLauncher, type ControlResponse, type ControlRequest, type Harm } from './control.ts';
import { addressesOf, dataFolder, readShape } from './data-folder.ts';

export type ProcessAction = 'kill' | 'restart' | 'pause' | 'resume';

export interface RunningReplica {
  readonly id: number;
  /** As the launcher or Docker calls it. Both have `running` and `paused`. */
  readonly state: string;
  readonly clientUrl: string;
  /** Missing if the process has no id on this machine. */
  readonly pid?: number;
  /** What is wrong with its clock and its disk, in words. */
  readonly harm?: readonly string[];
}

/** The URLs at which peers can reach a replica. */
export interface PeerAddress {
  readonly id: number;
  readonly direct: string;
  readonly link: string;
}

/** Methods that return text say what was done. All of them throw if they cannot do it. */
export interface RunningCluster {
  /** What to type for this action of `fault` on this cluster. */
  faultCommand(action: string): string;
  replicas(): Promise<readonly RunningReplica[]>;
  execute(action: ProcessAction, id: number): Promise<string>;
  harm(id: number, harm: Harm): Promise<string>;
  /**
   * Returns `undefined` if there was nothing to undo. Otherwise the replica may be down afterwards.
   */
  undoHarm(id: number): Promise<string | undefined>;
  peerAddresses(): Promise<readonly PeerAddress[]>;
  /** Returns `undefined` if the links are not open. */
  links(): Promise<LinksResponse | undefined>;
  /** To be called before a member gets the address of its link. */
  openLinks(): Promise<void>;
  /** Returns false, and does nothing, if the rules are no longer those in `before`. */
  changeLinks(before: LinkTable, table: LinkTable): Promise<boolean>;
  /** Removes all rules. */
  healLinks(): Promise<void>;
  /** To be called when no member has the address of its link any more. */
  closeLinks(): Promise<void>;
}

/** `data` is the folder as the user named it; `undefined` for the default folder. */
export function launcherCluster(data: string | undefined, calledAs: CalledAs): RunningCluster {
  const folder = dataFolder(data, calledAs);
  const options = data === undefined ? '' : ` --data ${data}`;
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
