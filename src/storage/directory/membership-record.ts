/** A membership on disk. Equal memberships always give the same JSON text. */
import { z } from 'zod';
import { FIRST_LEVEL, levelOf, levelPart } from '../../paxos/cluster-level.ts';
import { type Membership, membershipProblem } from '../../paxos/membership.ts';

const hexId = z.string().regex(/^[0-9a-f]{32}$/);
const positive = z.int().positive();

export const membershipSchema = z.strictObject({
  clusterId: hexId,
  epoch: positive,
  members: z.array(
    z.strictObject({
      id: positive,
      incarnation: hexId,
      role: z.enum(['voter', 'nonVoting', 'joining']),
      peerUrl: z.string(),
      clientUrl: z.string(),
      replaces: z.int().positive().exactOptional(),
      readLeaseMs: positive.exactOptional(),
      priority: positive.exactOptional(),
    }),
  ),
  quorums: z.strictObject({ phase1: positive, phase2: positive }),
  intendedQuorums: z
    .strictObject({ voters: positive, phase1: positive, phase2: positive })
    .exactOptional(),
  level: z
    .int()
    .min(FIRST_LEVEL + 1)
    .exactOptional(),
});

/** Copies a membership with its fields in canonical order, for serialization. */
export function orderedMembership(membership: Membership): Membership {
  const { clusterId, epoch, intendedQuorums: intended, quorums } = membership;
  const members = membership.members.map((member) => {
    const { id, incarnation, role, peerUrl, clientUrl, replaces, readLeaseMs, priority } = member;
    return {
      id,
      incarnation,
      role,
      peerUrl,
      clientUrl,
      ...(replaces === undefined ? {} : { replaces }),
      ...(readLeaseMs === undefined ? {} : { readLeaseMs }),
      ...(priority === undefined ? {} : { priority }),
    };
  });
  const { phase1, phase2 } = quorums;
  return {
    clusterId,
    epoch,
    members,
    quorums: { phase1, phase2 },
    ...(intended && {
      intendedQuorums: {
        voters: intended.voters,
        phase1: intended.phase1,
        phase2: intended.phase2,
      },
    }),
    ...levelPart(levelOf(membership)),
  };
}

export function encodeMembership(membership: Membership): Buffer {
  return Buffer.from(JSON.stringify(orderedMembership(membership)));
}

/** Parses a stored membership. Returns a validation error message if it is invalid. */
export function decodeMembership(bytes: Buffer): Membership | string {
  const parsed = membershipSchema.safeParse(parseJson(bytes.toString()));
  if (!parsed.success) return z.prettifyError(parsed.error);
  return membershipProblem(parsed.data) ?? parsed.data;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
