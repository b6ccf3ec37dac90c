/** Reads the membership of the cluster, and sends orders that change it. */
import { z } from 'zod';
import type { FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';

export interface Membership {
  readonly clusterId: string | null;
  readonly epoch: number;
  readonly members: readonly { readonly id: number; readonly role: string }[];
}

export interface MembershipResponse {
  /** 0 if no response came. */
  readonly status: number;
  readonly text: string;
}

export interface Order {
  readonly method: 'POST' | 'PUT' | 'DELETE';
  /** Relative to `/v1/cluster/`. */
  readonly path: string;
  readonly body?: object;
}

const ASK_LIMIT_MS = 1_000;
const ORDER_LIMIT_MS = 20_000;

const membershipSchema = z.looseObject({
  clusterId: z.string().nullable(),
  epoch: z.number(),
  members: z.array(z.looseObject({ id: z.number(), role: z.string() })),
});

/** The replicas that can be asked. */
export interface Members {
  readonly cluster: { members(): readonly { readonly clientUrl: string }[] };
}

/**
 * The membership with the latest epoch that any replica reports. A replica that is starting reports
 * no members. `undefined` if no replica knows the membership.
 */
export async function membershipOf({ cluster }: Members): Promise<Membership | undefined> {
  const all = await membershipsAt(cluster.members());
  const known = all.filter(({ members }) => members.length > 0);
  return known.toSorted((a, b) => b.epoch - a.epoch)[0];
}

/** The memberships that the reachable replicas report. */
export async function membershipsAt(
  replicas: readonly { readonly clientUrl: string }[],
): Promise<readonly Membership[]> {
  const responses = await Promise.all(
    replicas.map(async ({ clientUrl }) => {
      try {
        const signal = AbortSignal.timeout(ASK_LIMIT_MS);
        const response = await fetch(`${clientUrl}/v1/cluster`, { signal });
        return [membershipSchema.parse(await response.json())];
      } catch {
        return [];
      }
    }),
  );
  return responses.flat();
}

/** Sends the order to any member. */
export async function sendOrder(
  { cluster, random }: FaultContext,
  order: Order,
): Promise<MembershipResponse> {
  const { body, method, path } = order;
  const { clientUrl } = random.pick(cluster.members());
  try {
    const response = await fetch(`${clientUrl}/v1/cluster/${path}`, {
      method,
      signal: AbortSignal.timeout(ORDER_LIMIT_MS),
      ...(body === undefined ? {} : { body: JSON.stringify(body), headers: JSON_TYPE }),
    });
    return { status: response.status, text: await response.text() };
  } catch (error) {
    return { status: 0, text: String(error) };
  }
}

const JSON_TYPE = { 'content-type': 'application/json' };

/** The address of a replica, as the body of an order. */
export function addressOf({ id, plan }: TortureReplica): object {
  const { clientUrl, peerUrl } = plan;
  return { id, peerUrl, clientUrl };
}

export function isVoter(membership: Membership, id: number): boolean {
  return membership.members.some((member) => member.id === id && member.role === 'voter');
}

export function isNamed(membership: Membership, id: number): boolean {
  return membership.members.some((member) => member.id === id);
}
