/** The requests that simulated replicas send to each other, as the transport does. */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type {
  MembershipOutcome,
  MembershipRequest,
  Probed,
} from '../../../../src/transport/membership-request.ts';
import type {
  ChosenResponse,
  ChosenRequest,
  NetworkHandlers,
  OnProgress,
  SnapshotResponse,
  SnapshotRequest,
} from '../../../../src/transport/network.ts';
import type { ReleasedReader } from '../replica/released-reader.ts';
import { chunkBody, fetchBody, fetchedBody } from '../trace/message-body.ts';
import type { MessageBody } from '../trace/trace-event.ts';
import { bytesOfProposals } from './bandwidth.ts';
import type { EpochProposal } from '../../../../src/paxos/command.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';

/** Sees each message at the moment when it is sent, and when it reaches a process. */
export interface NetworkObserver {
  arrived?(to: ReplicaId, message: PeerMessage): void;
  sent(from: ReplicaId, to: ReplicaId, message: PeerMessage): void;
  served(from: ReplicaId, proposals: readonly EpochProposal[]): void;
}

export interface SimulatedRequest<Answer> {
  /** The name of the request in frames. */
  readonly type: string;
  readonly asked: MessageBody;
  readonly answered: (answer: Answer | undefined) => MessageBody;
  readonly serve: (
    handlers: NetworkHandlers,
    from: ReplicaId,
    to: ReplicaId,
    done: (answer: Answer | undefined) => void,
  ) => void;
  readonly done: (answer: Answer | undefined) => void;
  readonly onProgress?: OnProgress | undefined;
  /** The size of a long response. */
  readonly bytesOf?: (answer: Answer | undefined) => number;
  /** Request and answer in the form that the old version's schema describes. */
  readonly content: object;
  readonly answeredTo: (reader: ReleasedReader, answer: Answer | undefined) => void;
}

/** `observer` is asked when the slots are served, since it may change while a request is in flight. */
export function chosenSlotsRequest(
  observer: () => NetworkObserver,
  request: ChosenRequest,
  done: (answer: ChosenResponse | undefined) => void,
): SimulatedRequest<ChosenResponse> {
  return {
    type: 'fetchChosen',
    asked: fetchBody(request),
    answered: fetchedBody,
    bytesOf: (answer) => (answer?.type === 'chosenSlots' ? bytesOfProposals(answer.proposals) : 0),
    serve(handlers, from, to, answer) {
      const done = (served: ChosenResponse | undefined): void => {
        if (served?.type === 'chosenSlots') observer().served(to, served.proposals);
        answer(served);
      };
      handlers.serveChosen(request, done, from);
    },
    done,
    content: { type: 'chosen', ...request },
    answeredTo: (reader, answer) => reader.chosen(answer),
  };
}

export function snapshotChunkRequest(
  request: SnapshotRequest,
  done: (answer: SnapshotResponse | undefined) => void,
): SimulatedRequest<SnapshotResponse> {
  return {
    type: 'fetchSnapshot',
    asked: { type: 'fetchSnapshot', part: request.index },
    answered: chunkBody,
    bytesOf: (answer) => (answer?.type === 'snapshotChunk' ? answer.records.length : 0),
    serve: (handlers, from, _to, answer) => handlers.serveSnapshot(from, request, answer),
    done,
    content: { type: 'snapshot', ...request },
    answeredTo: (reader, answer) => reader.snapshot(answer),
  };
}

export function probeRequest(done: (answer: Probed | undefined) => void): SimulatedRequest<Probed> {
  return {
    type: 'probe',
    asked: { type: 'probe' },
    answered: () => ({ type: 'probed' }),
    serve: (handlers, _from, _to, answer) => answer(handlers.serveProbe()),
    done,
    content: { type: 'probe' },
    answeredTo: (reader, answer) => {
      if (answer !== undefined) reader.knows('answer', { type: 'probed', ...answer });
    },
  };
}

export function orderRequest(
  request: MembershipRequest,
  done: (outcome: MembershipOutcome | undefined) => void,
): SimulatedRequest<MembershipOutcome> {
  return {
    type: 'order',
    asked: { type: 'order', text: request.order.type },
    answered: (outcome) => ({ type: 'ordered', text: outcome?.type ?? 'nothing' }),
    serve: (handlers, _from, _to, answer) => handlers.serveMembershipRequest(request, answer),
    done,
    content: { type: 'order', ...request },
    answeredTo: (reader, answer) => reader.knows('answer', answer),
  };
}

/** Requests without an answer so far. They fail when the process that was asked dies. */
export class OpenRequests {
  readonly #ends = new Map<() => void, ReplicaId>();

  add(asked: ReplicaId, end: () => void): void {
    this.#ends.set(end, asked);
  }

  delete(end: () => void): void {
    this.#ends.delete(end);
  }

  endAll(asked: ReplicaId): void {
    for (const [end, to] of this.#ends) if (to === asked) end();
  }
}
