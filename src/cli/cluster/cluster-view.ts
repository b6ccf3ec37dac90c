/** The cluster as one of its replicas sees it: `GET /v1/cluster`. */
import { SynodError } from '../../client/client.ts';
import {
  isObject,
  type JsonObject,
  listIn,
  numberIn,
  objectOf,
  textIn,
} from '../../client/json.ts';
import { CommandError } from '../../process/exit-status.ts';
import type { Session } from '../session.ts';

export interface Member {
  readonly id: number;
  /** `voter`, `nonVoting`, `suspect`, ... */
  readonly role: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly appliedUpTo: number | undefined;
  readonly lag: number | undefined;
  readonly disk: string;
  readonly version: string;
  readonly isReachable: boolean;
}

export interface ClusterView {
  /** As the replica sent it. */
  readonly text: string;
  /** The replica that answered. */
  readonly replica: number;
  readonly leader: number | undefined;
  readonly members: readonly Member[];
  readonly warnings: readonly string[];
}

const ASK_MS = 1_000;

/**
 * Waits for the view of the leader. If the leader does not answer at once, the view of any replica
 * that knows a leader will do.
 */
export async function viewCluster(session: Session): Promise<ClusterView> {
  if (session.isCurl || session.endpoints.length === 1)
    return viewOf(await session.read('/v1/cluster'));
  const found = new AbortController();
  const views = session.endpoints.map((endpoint) =>
    viewFrom(session, endpoint, found.signal).catch(() => undefined),
  );
  const leading = views.map(async (asked) => {
    const view = await asked;
    if (view === undefined || !isFromLeader(view)) throw new Error('this replica does not lead');
    return view;
  });
  const first = await Promise.any(leading).catch(() => undefined);
  found.abort();
  if (first !== undefined) return first;
  const best = bestOf(await Promise.all(views));
  return best?.leader === undefined ? viewOf(await session.read('/v1/cluster')) : best;
}

/**
 * Replicas notice at different times that another one is gone. So that two questions in a row get
 * the same answer, the leader's view comes first. A replica that knows no leader may be cut off
 * from the others, and would report them as gone.
 */
export function bestOf(views: readonly (ClusterView | undefined)[]): ClusterView | undefined {
  const known = views.filter((view) => view !== undefined);
  return known.find(isFromLeader) ?? known.find(({ leader }) => leader !== undefined) ?? known[0];
}

function isFromLeader({ leader, replica }: ClusterView): boolean {
  return leader === replica;
}

/** `undefined` if this replica does not answer at once. */
export async function viewFrom(
  session: Session,
  endpoint: string,
  signal?: AbortSignal,
): Promise<ClusterView | undefined> {
  const timeoutMs = Math.min(ASK_MS, session.timeoutMs);
  try {
    const client = session.connectTo([endpoint]);
    return viewOf(await client.request('GET', '/v1/cluster', { timeoutMs, signal }));
  } catch (error) {
    const isRefusal = error instanceof SynodError && error.status !== undefined;
    if (isRefusal || error instanceof CommandError) throw error;
    return undefined;
  }
}

function viewOf(answer: { readonly text: string; json(): unknown }): ClusterView {
  const json = objectOf(answer.json());
  const { leader, warnings } = json;
  return {
    text: answer.text,
    replica: numberIn(json, 'replica'),
    leader: typeof leader === 'number' ? leader : undefined,
    members: listIn(json, 'members').map((member) => memberOf(objectOf(member))),
    warnings: Array.isArray(warnings) ? warnings.map(String) : [],
  };
}

function memberOf(json: JsonObject): Member {
  const { appliedUpTo, disk, lag, reachable, version } = json;
  return {
    id: numberIn(json, 'id'),
    role: textIn(json, 'role'),
    clientUrl: textIn(json, 'clientUrl'),
    peerUrl: textIn(json, 'peerUrl'),
    appliedUpTo: typeof appliedUpTo === 'number' ? appliedUpTo : undefined,
    lag: typeof lag === 'number' ? lag : undefined,
    disk: typeof disk === 'string' ? disk : '',
    version: typeof version === 'string' ? version : '',
    isReachable: reachable === true,
  };
}

export interface Voters {
  readonly all: number;
  readonly answering: number;
  /** How many more may fail. Below 0, the cluster does not serve. */
  readonly spare: number;
}

/** Counts with the quorums of the cluster, which need not be majorities. */
export async function countVoters(session: Session, view: ClusterView): Promise<Voters> {
  const voters = view.members.filter(({ role }) => role === 'voter');
  const answering = voters.filter(({ isReachable }) => isReachable).length;
  const needed = (await largestQuorum(session, view)) ?? Math.floor(voters.length / 2) + 1;
  return { all: voters.length, answering, spare: answering - needed };
}

/** A dry run reports the quorums. `undefined` if that is not allowed, or nobody leads. */
async function largestQuorum(session: Session, view: ClusterView): Promise<number | undefined> {
  if (view.leader === undefined) return undefined;
  try {
    const answer = await session.client.request('POST', '/v1/cluster/leader', {
      query: { dryRun: true },
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ to: view.leader }),
      timeoutMs: ASK_MS,
    });
    const { before } = objectOf(answer.json());
    const quorums = isObject(before) ? objectOf(before['quorums']) : {};
    return Math.max(numberIn(quorums, 'phase1'), numberIn(quorums, 'phase2'));
  } catch {
    return undefined;
  }
}

export function votersSentence({ all, answering, spare }: Voters): string {
  const count = `${answering} of ${all} ${all === 1 ? 'voter answers' : 'voters answer'}`;
  if (spare < 0) {
    const missing = spare === -1 ? 'one more voter' : `${-spare} more voters`;
    return `${count}: the cluster does not serve until ${missing} can be reached.`;
  }
  if (all === 1) return `${count}: the cluster serves, without a copy of its data.`;
  if (spare === 0) return `${count}: the cluster serves, and can lose no more.`;
  return `${count}: the cluster serves, and can lose ${spare === 1 ? 'one' : spare} more.`;
}
