/**
 * Handler types for the etcd services. Before a handler runs, the listener has checked the token,
 * its rate limit, the method's minimum permission, the request's size and shape, and the
 * `hasleader` metadata. For key and lease methods it has also ensured revision 1 or later. The
 * handler checks request-specific permissions (call.ts).
 */
import type { Call } from './call.ts';
import type { METHODS, MethodName, RequestOf, ResponseOf } from './protocol/methods.ts';

export type CallOf<Name extends MethodName> = Call<ResponseOf<Name>>;

/**
 * Handles a method that takes a single request. It ends the call with `respond` or `fail`, or uses
 * `send` and `end` if the responses are streamed.
 */
export type UnaryHandler<Name extends MethodName> = (
  request: RequestOf<Name>,
  call: CallOf<Name>,
) => void;

/** Handles a bidirectional stream. Called when the stream opens, before its first request. */
export type StreamHandler<Name extends MethodName> = (
  call: CallOf<Name>,
) => StreamListener<RequestOf<Name>>;

/** Receives a stream's requests. Never called while the call is paused or after it has ended. */
export interface StreamListener<Request> {
  onRequest(request: Request): void;
  /** Called when the client half-closes. The stream stays open until the service ends it. */
  onHalfClose(): void;
}

export type Handler<Name extends MethodName> = (typeof METHODS)[Name] extends { streams: 'both' }
  ? StreamHandler<Name>
  : UnaryHandler<Name>;

/** A method without a handler is answered with `Unimplemented`. */
export type Handlers = { readonly [Name in MethodName]?: Handler<Name> };
