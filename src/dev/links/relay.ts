/** Types shared by the relays, each of which proxies one peer request to a replica. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Link } from './link.ts';

export interface LinkTarget {
  readonly id: number;
  readonly host: string;
  /** The replica's own peer port. */
  readonly port: number;
  /** The port of the proxy in front of the replica. Defaults to any free port. */
  readonly before?: number;
}

export interface RelayOptions {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly target: LinkTarget;
  readonly linkOf: (from: number, to: number) => Link;
  /** Called once, when the relay has ended. */
  readonly onEnd: (relay: Relay) => void;
}

export interface Relay {
  /** Called when the rules of any link have changed. `healed` means that all rules were removed. */
  rulesChanged(healed: boolean): void;
  /** Closes the connections to the peer and to the replica. */
  destroy(): void;
}

/** The two one-way links between a requesting peer and the responding replica. */
export interface LinkPair {
  readonly out: Link;
  readonly back: Link;
}

/** A link cut in both directions passes nothing, not even keep-alives or HTTP errors. */
export function isCutBothWays(pair: LinkPair | undefined): boolean {
  return pair !== undefined && pair.out.isCut && pair.back.isCut;
}
