/**
 * Adapts our routes to fastify. A plugin registers one like this:
 *
 *     app.put('/v1/kv/*', route(PUT, servePut));
 *
 * Fastify's router matches it as usual, except that the path parameter is left undecoded. The
 * router would decode it as UTF-8, but keys are bytes, and the route reports encoding errors
 * itself.
 */
import type {
  FastifyInstance,
  FastifyRequest,
  RouteOptions,
  RouteShorthandOptionsWithHandler,
} from 'fastify';
import { isObject } from '../runtime/json-object.ts';
import { assert } from '../runtime/assert.ts';
import type { HttpExchange } from './exchange.ts';
import { Problem } from './problem.ts';
import { checkConditionsSupported } from './request/conditions.ts';
import { key64Target, splitUrl, type Target } from './request/target.ts';
import { METHODS, type Route, type RouteSpec } from './route-spec.ts';

declare module 'fastify' {
  interface FastifyContextConfig {
    readonly spec?: RouteSpec;
  }
  interface FastifyRequest {
    /** Set by the route's `onRequest` hook, once the request is admitted. */
    exchange: HttpExchange;
  }
}

/** Builds a fastify route. The handler `serve` responds via the exchange, or throws a `Problem`. */
export function route(
  spec: RouteSpec,
  serve: (exchange: HttpExchange) => void,
): RouteShorthandOptionsWithHandler {
  const checkAndServe = (exchange: HttpExchange): void => {
    checkConditionsSupported(exchange);
    serve(exchange);
  };
  return {
    config: { spec },
    handler(request, reply) {
      reply.hijack();
      try {
        request.exchange.attempt(checkAndServe);
      } catch (error) {
        crash(error);
      }
    },
  };
}

/** An error that the replica cannot survive must end the process. Fastify would swallow it. */
export function crash(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}

/** Matches the parameter in a route pattern: `*`, `:name`, or the non-empty `:name(.+)`. */
const PARAMETER = /\*|:\w+(?:\(\.\+\))?/;
/** A path that matches no route. */
const NOWHERE = '/-';

/** The registered routes, collected by fastify's `onRoute` hook. */
export class RouteTable {
  readonly routes: Route[] = [];
  /** Paths that address a single key when the query has `key64`. */
  readonly #key64Paths = new Set<string>();
  /** Path prefix and suffix of each parameter that may contain slashes, longest suffix first. */
  readonly #spans: { readonly before: string; readonly after: string }[] = [];

  add({ config, method: given, url }: RouteOptions): Route {
    const method = METHODS.find((one) => one === given);
    const spec = config?.spec;
    assert(method !== undefined && spec !== undefined, `${url} needs one method and a spec`);
    const { pathParameter: parameter } = spec;
    const [before = '', after] = url.split(PARAMETER);
    assert((parameter === undefined) === (after === undefined), `${url} does not fit its spec`);
    if (parameter?.hasKey64 === true) this.#key64Paths.add(before.slice(0, -1));
    if (parameter?.hasSlashes === true) this.#addSpan(before, after ?? '');
    const added = { method, path: url.replace(PARAMETER, `{${parameter?.name}}`), spec };
    this.routes.push(added);
    return added;
  }

  #addSpan(before: string, after: string): void {
    if (this.#spans.some((span) => span.before === before && span.after === after)) return;
    this.#spans.push({ before, after });
    this.#spans.sort((a, b) => b.after.length - a.after.length);
  }

  /**
   * Returns the path to give fastify's router. It is percent-encoded a second time, so that the
   * router's decoding restores what the client sent.
   */
  pathForRouter(raw: string): string {
    const url = splitUrl(raw);
    if (!url.path.startsWith('/') || raw.includes('#')) return NOWHERE;
    if (this.#key64Paths.has(url.path) && key64Target(url) !== undefined) return `${url.path}/`;
    const path = url.path.includes('%') ? url.path.replaceAll('%', '%25') : url.path;
    for (const { after, before } of this.#spans) {
      if (!path.startsWith(before) || !path.slice(before.length).endsWith(after)) continue;
      const value = path.slice(before.length, path.length - after.length);
      return before + value.replaceAll('/', '%2F') + after;
    }
    return path;
  }
}

/** Extracts the path parameter and the query from a routed request. */
export function targetOf({ originalUrl, params }: FastifyRequest, { spec }: Route): Target {
  const url = splitUrl(originalUrl);
  const { pathParameter: parameter } = spec;
  const value = parameter && isObject(params) ? (params['*'] ?? params[parameter.name]) : '';
  const rest = typeof value === 'string' ? value : '';
  const mayBeKey64 = rest === '' && parameter?.hasKey64 === true && !url.path.endsWith('/');
  const byKey64 = mayBeKey64 ? key64Target(url) : undefined;
  return byKey64 ?? { rest, isKey64: false, query: url.query, origin: url.origin };
}

/** Builds the error for a request that matches no route: usually a 404 or a 405. */
export function whyUnrouted(app: FastifyInstance, request: FastifyRequest): Problem {
  const { method, originalUrl, url } = request;
  if (originalUrl.includes('#'))
    return new Problem('invalid_target', 'the URL must not contain #: write it as %23');
  const allowed = METHODS.filter((one) => app.findRoute({ method: one, url }) !== null).join(', ');
  // `/` serves only a health check and a redirect to the web UI, so other methods get a 404.
  if (allowed === '' || url === '/')
    return new Problem('route_not_found', 'there is no such path: /docs lists all paths');
  return new Problem('method_not_allowed', `this path supports ${allowed}, not ${method}`, {
    headers: ['Allow', allowed],
  });
}
