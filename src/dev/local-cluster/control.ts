/**
 * The protocol of the launcher's control socket, which `scripts/fault` uses to inject faults.
 *
 * Only the launcher sends signals to replicas. They are its child processes, so it never signals a
 * pid that another program has reused, and it alone decides whether a replica is restarted.
 */
import { z } from 'zod';
import { linkTableSchema, linksResponseSchema } from '../links/fault-table.ts';
import { credentialsSchema } from '../processes/replica-requests.ts';
import { askAt, type ListeningSocket, listenAt } from './unix-socket.ts';

const SOCKET = 'launcher.sock';
const MAX_OFFSET_MS = 100 * 365 * 86_400_000;
const MIN_RATE = 0.5;
const MAX_RATE = 2;

/** The clock, disk and file faults that can be injected into one replica. */
export const harmSchema = z.discriminatedUnion('type', [
  /** Offsets the replica's wall clock by `ms`. */
  z.strictObject({
    type: z.literal('offset'),
    ms: z.int().min(-MAX_OFFSET_MS).max(MAX_OFFSET_MS),
  }),
  /** Runs the replica's clocks at this rate; 1 is normal speed. */
  z.strictObject({ type: z.literal('rate'), rate: z.number().min(MIN_RATE).max(MAX_RATE) }),
  z.strictObject({ type: z.literal('fullDisk') }),
  z.strictObject({ type: z.literal('corrupt') }),
]);

const replica = z.int().min(1).max(9);
const requestSchema = z.discriminatedUnion('do', [
  z.strictObject({ do: z.enum(['kill', 'restart', 'pause', 'resume']), replica }),
  z.strictObject({ do: z.enum(['status', 'openLinks', 'closeLinks']) }),
  z.strictObject({ do: z.literal('harm'), replica, harm: harmSchema }),
  z.strictObject({ do: z.literal('undoHarm'), replica }),
  z.strictObject({
    do: z.literal('setLinks'),
    links: linkTableSchema,
    before: linkTableSchema.exactOptional(),
  }),
]);
const replicaSchema = z.strictObject({
  id: z.int(),
  state: z.enum(['running', 'paused', 'killed', 'waiting', 'ended']),
  pid: z.int().exactOptional(),
  clientUrl: z.string(),
  /** Descriptions of the replica's active clock and disk faults. */
  harm: z.array(z.string()).readonly().exactOptional(),
});
const responseSchema = z.strictObject({
  ok: z.boolean(),
  message: z.string(),
  launcherPid: z.int().exactOptional(),
  replicas: z.array(replicaSchema).exactOptional(),
  credentials: credentialsSchema.exactOptional(),
  /** The state of the link proxies; missing if they are not running. */
  links: linksResponseSchema.exactOptional(),
});

export type Harm = z.infer<typeof harmSchema>;
export type ControlRequest = z.infer<typeof requestSchema>;
export type ControlResponse = z.infer<typeof responseSchema>;

/** Listens on the control socket. Resolves to `undefined` if another launcher owns the folder. */
export function openControlSocket(
  folder: string,
  answer: (request: ControlRequest) => Promise<ControlResponse>,
): Promise<ListeningSocket | undefined> {
  const place = { folder, socket: SOCKET };
  return listenAt(place, (request) => answer(requestSchema.parse(request)));
}

/** Sends a request to the folder's launcher. Resolves to `undefined` if none is running. */
export async function askLauncher(
  folder: string,
  request: ControlRequest,
): Promise<ControlResponse | undefined> {
  const answer = await askAt({ folder, socket: SOCKET }, request);
  return answer === undefined ? undefined : responseSchema.parse(answer);
}
