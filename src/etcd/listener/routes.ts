/** Maps paths to methods with their codecs and handlers. The listener sees messages as untyped. */
import type { Call } from '../call.ts';
import type { Handlers, StreamListener } from '../handlers.ts';
import { binaryCodecOf } from '../protocol/binary.ts';
import {
  grpcPathOf,
  type Method,
  METHOD_NAMES,
  type MethodName,
  METHODS,
} from '../protocol/methods.ts';

/** An untyped message. The method table ensures that a codec and its handler agree on the type. */
export type Message = object;

export interface Route {
  readonly name: MethodName;
  readonly method: Method;
  /** Throws if the bytes are malformed. */
  readonly decode: (bytes: Uint8Array) => Message;
  frame(response: Message): Uint8Array;
  /** The handler: `serve` for a single request, `open` for a request stream. At most one is set. */
  serve?(request: Message, call: Call<Message>): void;
  open?(call: Call<Message>): StreamListener<Message>;
}

export interface Routes {
  readonly grpc: ReadonlyMap<string, Route>;
  readonly json: ReadonlyMap<string, Route>;
}

const VERSIONS = ['/v3', '/v3beta', '/v3alpha'];

export function routesOf(handlers: Handlers): Routes {
  const routes = METHOD_NAMES.map((name) => routeOf(name, handlers));
  const json = routes.flatMap((route) =>
    route.method.paths.flatMap((path) =>
      VERSIONS.map((version) => [version + path, route] as const),
    ),
  );
  return {
    grpc: new Map(routes.map((route) => [grpcPathOf(route.name), route])),
    json: new Map(json),
  };
}

function routeOf(name: MethodName, handlers: Handlers): Route {
  const method: Method = METHODS[name];
  const { decode } = binaryCodecOf(method.request);
  const { frame } = binaryCodecOf(method.response);
  const route = { name, method, decode, frame };
  if (name === 'Watch' || name === 'LeaseKeepAlive') {
    const open = handlers[name];
    return open === undefined ? route : { ...route, open };
  }
  const serve = handlers[name];
  return serve === undefined ? route : { ...route, serve };
}
