/**
 * The finite bandwidth of a directed link. Its connections take turns packet by packet, as TCP's do:
 * the stream of messages is one of them, and each response has its own.
 */
import { commandBytes, type Proposal } from '../../../../src/paxos/command.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type { Plan } from '../plan/plan.ts';
import type { Random } from '../random.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

export interface Transmission {
  /** Of the payload, without the frame. */
  readonly bytes: number;
  /** A packet other than the last has crossed. Returning false drops the rest. */
  readonly onPacket?: () => boolean;
  readonly onEnd: () => void;
}

type Connection = { readonly transmission: Transmission; left: number }[];

/** In a world with slow and uneven links, this share of them is narrow until it heals. */
const NARROW = 0.25;
const PACKET_MS = 50;
const FRAME_BYTES = 20;

export class Bandwidth {
  bytesPerSecond: number;
  /** What has crossed while the bandwidth was finite. */
  carriedBytes = 0;
  readonly #time: VirtualTime;
  readonly #stream: Connection = [];
  /** The connections that have something to send. The first one's packet is crossing. */
  readonly #turns: Connection[] = [];

  constructor(time: VirtualTime, { slowness, unevenLinks }: Plan, random: Random) {
    const isNarrow = unevenLinks && slowness > 0 && random.chance(NARROW);
    this.bytesPerSecond = isNarrow ? random.pick([4_000, 40_000]) : Infinity;
    this.#time = time;
  }

  get isStreamBusy(): boolean {
    return this.#stream.length > 0;
  }

  transmit(over: 'stream' | 'ownConnection', transmission: Transmission): void {
    if (this.bytesPerSecond === Infinity) return transmission.onEnd();
    const connection = over === 'stream' ? this.#stream : [];
    if (connection.push({ transmission, left: FRAME_BYTES + transmission.bytes }) > 1) return;
    if (this.#turns.push(connection) === 1) this.#sendPacket();
  }

  #sendPacket(): void {
    const [connection = []] = this.#turns;
    const [head] = connection;
    if (head === undefined) return;
    const bytes = Math.min(head.left, (this.bytesPerSecond * PACKET_MS) / 1_000);
    this.#time.after((1_000 * bytes) / this.bytesPerSecond, () => {
      this.carriedBytes += bytes;
      head.left -= bytes;
      if (head.left === 0) head.transmission.onEnd();
      if (head.left === 0 || head.transmission.onPacket?.() === false) connection.shift();
      this.#turns.shift();
      if (connection.length > 0) this.#turns.push(connection);
      this.#sendPacket();
    });
  }
}

export function bytesOfProposals(proposals: readonly Proposal[]): number {
  return proposals.reduce((sum, { command }) => sum + commandBytes(command), 0);
}

export function bytesOfMessage(message: PeerMessage): number {
  if (message.type === 'accept') return commandBytes(message.command);
  if (message.type === 'promise') return bytesOfProposals(message.accepted);
  return message.type === 'forward' ? message.command.length : 0;
}
