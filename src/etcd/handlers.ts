/**
 * What a service is made of. Before a handler runs, the port has checked the token, its rate, the kind
 * of its rules, the size and shape of the request, and `hasleader`. For methods on keys and leases it has also made sure that the cluster
 * is at level 3 and the store at revision 1 or later. The handler checks the rights (call.ts).
 */
import type { Call } from './call.ts';
import type { METHODS, MethodName, RequestOf, ResponseOf } from './protocol/methods.ts';

export type CallOf<Name extends MethodName> = Call<ResponseOf<Name>>;

/**
 * Gets the only request. It ends the call with `respond` or `fail`; or, if the responses are a stream,
 * uses `send` and `end`.
 */
export type UnaryHandler<Name extends MethodName> = (
  request: RequestOf<Name>,
  call: CallOf<Name>,
) => void;

/** Is called when the stream opens, before its first request. */
export type StreamHandler<Name extends MethodName> = (
  call: CallOf<Name>,
) => StreamListener<RequestOf<Name>>;

/** Neither is called while the call is paused, or after its end. */
export interface StreamListener<Request> {
  onRequest(request: Request): void;
  /** The client will send no more. The stream stays open until the service ends it. */
  onHalfClose(): void;
}

export type Handler<Name extends MethodName> = (typeof METHODS)[Name] extends { streams: 'both' }
  ? StreamHandler<Name>
  : UnaryHandler<Name>;

/** A method without a handler is answered with `Unimplemented`. */
export type Handlers = { readonly [Name in MethodName]?: Handler<Name> };
