/** A client of the example. It puts a value at one server and then gets it from the next one. */
import type { ActorId, ExampleMessage, Outgoing } from './server.ts';

export interface ClientState {
  /** The request that the client is waiting for. */
  readonly awaiting: number | undefined;
  readonly operations: number;
}

export interface Client {
  readonly id: ActorId;
  readonly servers: number;
}

export function startClient({ id, servers }: Client): {
  readonly state: ClientState;
  readonly sent: Outgoing;
} {
  const value = String.fromCodePoint('A'.charCodeAt(0) + id - servers);
  return {
    state: { awaiting: id, operations: 1 },
    sent: { to: id % servers, message: { type: 'put', request: id, value } },
  };
}

/** `undefined` if the message changes nothing. */
export function stepClient(
  { id, servers }: Client,
  { awaiting, operations }: ClientState,
  message: ExampleMessage,
): { readonly state: ClientState; readonly sent: readonly Outgoing[] } | undefined {
  if (message.type === 'putOk' && message.request === awaiting) {
    const request = (operations + 1) * id;
    return {
      state: { awaiting: request, operations: operations + 1 },
      sent: [{ to: (id + operations) % servers, message: { type: 'get', request } }],
    };
  }
  if (message.type === 'getOk' && message.request === awaiting) {
    return { state: { awaiting: undefined, operations: operations + 1 }, sent: [] };
  }
  return undefined;
}
