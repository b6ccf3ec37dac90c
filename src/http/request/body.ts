/** Reads the body of a request, and checks JSON against the schema of the route. */
import type { z } from 'zod';
import type { Steps } from '../../api/admission/turns.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem, tooLarge } from '../problem.ts';
import { describeValue, quoteName, quoteText } from './quoting.ts';
import type { JsonLimits } from './json-reader.ts';
import { invalidJson, parseJsonInSteps } from './strict-json.ts';
import { parseQuery } from './query.ts';

const NO_BYTES = new Uint8Array(0);
/** Bodies up to this size cost no more than the headers, so they are handled without yielding. */
const SMALL_BYTES = 1024;

interface BodyLimit {
  readonly name: string;
  readonly maxBytes: number;
}

/**
 * Reads the whole request body and passes it to `done`. Never calls `done` if the request is
 * refused or the client disconnects.
 */
export function readBody(
  exchange: HttpExchange,
  limit: BodyLimit,
  done: (body: Uint8Array) => void,
): void {
  const { headers, request, response } = exchange;
  if (headers.contentLength > limit.maxBytes) throw tooManyBytes(limit, headers.contentLength);
  if (headers.contentLength === 0 && !headers.chunked) {
    done(NO_BYTES);
    return;
  }
  if (headers.expectContinue) response.writeContinue();
  exchange.startReading();
  // A small body usually arrives with the headers, but Node has not parsed it yet. One `read` on
  // the next tick is much cheaper than stream events.
  process.nextTick(() => {
    if (exchange.isDone) return;
    const first: Buffer | null = request.read();
    const isWhole = first !== null && first.length === headers.contentLength;
    if (!isWhole || !exchange.hold(first.length)) return readPieces(exchange, limit, first, done);
    exchange.endBody();
    soon(exchange, first.length, () => done(first));
  });
}

/** Reads the body chunk by chunk. `first` is the chunk that was already read, if any. */
function readPieces(
  exchange: HttpExchange,
  limit: BodyLimit,
  first: Buffer | null,
  done: (body: Uint8Array) => void,
): void {
  const { request } = exchange;
  let bytes = 0;
  const pieces: Buffer[] = [];
  const refuse = (problem: Problem): void => {
    // Free the buffered chunks now: the request may outlive their `heldBodyBytes` reservation.
    pieces.length = 0;
    exchange.endReading();
    exchange.refuse(problem);
  };
  const take = (piece: Buffer): void => {
    if (exchange.isDone) return;
    bytes += piece.length;
    if (bytes > limit.maxBytes) {
      refuse(tooManyBytes(limit, bytes));
    } else if (exchange.hold(piece.length)) {
      pieces.push(piece);
      // Pause after each chunk, or Node reads up to 2 MB per connection in one event loop turn.
      request.pause();
      exchange.context.intake.run(request.socket, () => request.resume());
    } else {
      refuse(
        new Problem(
          'overloaded',
          'the request bodies that this replica holds in memory have reached the limit ' +
            '(`heldBodyBytes`): try again later',
        ),
      );
    }
  };
  request.on('data', take);
  request.on('end', () => {
    if (exchange.isDone) return;
    exchange.endReading();
    const only = pieces.length === 1 ? pieces[0] : undefined;
    soon(exchange, bytes, () => done(only ?? Buffer.concat(pieces.splice(0), bytes)));
  });
  if (first !== null) take(first);
}

/** Attempts `step`, but defers it if the body is large and this event loop turn's budget is spent. */
export function soon(exchange: HttpExchange, bytes: number, step: () => void): void {
  if (bytes <= SMALL_BYTES) return exchange.attempt(step);
  exchange.context.intake.run(exchange.request.socket, () => {
    if (!exchange.isDone) exchange.attempt(step);
  });
}

function tooManyBytes(limit: BodyLimit, actual: number): Problem {
  return tooLarge('value_too_large', limit.name, limit.maxBytes, actual);
}

/**
 * Refuses a request that has an unexpected body. It could be a mistake or an attempt at request
 * smuggling, so it is never ignored.
 */
export function expectNoBody({ headers }: HttpExchange): void {
  if (headers.contentLength === 0 && !headers.chunked) return;
  throw new Problem('invalid_body', 'this request must not have a body');
}

/** Refuses the request if it has query parameters or a body. */
export function expectNoInput(exchange: HttpExchange): void {
  parseQuery(exchange, {});
  expectNoBody(exchange);
}

/**
 * Tells Node early that a request's empty body is consumed. Otherwise Node starts to drain the body
 * after the response, only to find that there is none.
 */
export function skipBody({ request }: HttpExchange): void {
  request.read(0);
}

const JSON_TYPE = /^application\/json[ \t]*(?:;[ \t]*charset="?utf-8"?[ \t]*)?$/i;

/** Limits for a JSON body that override `jsonBytes` and `jsonMembers`. */
type JsonBounds = BodyLimit & { readonly fields: number };

/**
 * Reads a JSON body, validates it, and passes the result to `done`, unless the request is refused.
 * `done` may validate further, and throw a `Problem`.
 */
export function readJson<Schema extends z.ZodType>(
  exchange: HttpExchange,
  schema: Schema,
  done: (json: z.infer<Schema>, body: Uint8Array) => void,
): void {
  readJsonWith(exchange, (json) => checkedInStep(schema, json), done);
}

function* checkedInStep<Schema extends z.ZodType>(
  schema: Schema,
  json: unknown,
): Steps<z.infer<Schema>> {
  const result = checked(schema, json);
  yield;
  return result;
}

/** Like `readJson`, for a body that is too large to check in one step. */
export function readJsonWith<Result>(
  exchange: HttpExchange,
  check: (json: unknown) => Steps<Result>,
  done: (result: Result, body: Uint8Array) => void,
  bounds?: JsonBounds,
): void {
  const { context, headers } = exchange;
  if (headers.contentType === undefined || !JSON_TYPE.test(headers.contentType)) {
    throw unsupported(headers.contentType);
  }
  const { limits } = context;
  readBody(exchange, bounds ?? { name: 'jsonBytes', maxBytes: limits.jsonBytes }, (body) => {
    const jsonMembers = bounds?.fields ?? limits.jsonMembers;
    const steps = checkJson(body, check, { jsonDepth: limits.jsonDepth, jsonMembers });
    const step = (): void => {
      const next = steps.next();
      if (next.done === true) done(next.value, body);
      else soon(exchange, body.length, step);
    };
    step();
  });
}

function* checkJson<Result>(
  body: Uint8Array,
  check: (json: unknown) => Steps<Result>,
  limits: JsonLimits,
): Steps<Result> {
  const json = yield* parseJsonInSteps(body, limits);
  yield;
  return yield* check(json);
}

/** Validates a body, or its part at `path`, or throws a `Problem`. */
export function checked<Schema extends z.ZodType>(
  schema: Schema,
  json: unknown,
  path: readonly PropertyKey[] = [],
): z.infer<Schema> {
  const parsed = schema.safeParse(json, { reportInput: true });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw invalidJson(
    issue === undefined
      ? 'the body does not match the schema in /docs'
      : describeIssue({ ...issue, path: [...path, ...issue.path] }),
  );
}

function unsupported(contentType: string | undefined): Problem {
  const given = contentType === undefined ? 'it is missing' : `not ${quoteText(contentType)}`;
  const detail = `\`Content-Type\` must be application/json; ${given}`;
  return new Problem('unsupported_media_type', detail);
}

type Issue = z.core.$ZodIssue;

/** Matches zod's default error messages, to tell them from ours. */
const GENERIC = /^(?:Invalid|Too|Unrecognized)/;

/**
 * Formats a zod validation issue as an error message with the field, the expected value and the
 * actual value. Custom messages are appended to the field's name.
 */
export function describeIssue(issue: Issue): string {
  const place = fieldPathOf(issue.path);
  const subject = place === '' ? 'the body' : quoteName(place);
  switch (issue.code) {
    case 'unrecognized_keys':
      return describeUnknownFields(issue.keys, subject, issue.message);
    case 'invalid_union':
      return describeUnion(issue, subject);
    case 'invalid_type': {
      if (issue.input === undefined) return `${subject} is missing`;
      const isOwn = !GENERIC.test(issue.message);
      const rule = isOwn ? issue.message : `must be ${TYPES[issue.expected] ?? issue.expected}`;
      return `${subject} ${rule}, not ${describeValue(issue.input)}`;
    }
    case 'invalid_value':
      return `${subject} must be ${oneOf(issue.values)}, not ${describeValue(issue.input)}`;
    case 'too_small':
      if (issue.origin === 'string') return `${subject} must not be empty`;
      return `${subject} must be at least ${issue.minimum}, not ${describeValue(issue.input)}`;
    case 'too_big':
      if (Array.isArray(issue.input)) {
        return `${subject} must have at most ${issue.maximum} elements, not ${issue.input.length}`;
      }
      return `${subject} must be at most ${issue.maximum}, not ${describeValue(issue.input)}`;
    default:
      return `${subject} ${issue.message}`;
  }
}

const TYPES: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  int: 'a whole number',
  number: 'a whole number',
  object: 'an object',
  string: 'a string',
};

/** Formats a field path for an error message: `['then', 2, 'key']` becomes `then[2].key`. */
function fieldPathOf(path: readonly PropertyKey[]): string {
  let place = '';
  for (const step of path) {
    if (typeof step === 'number') place += `[${step}]`;
    else place += place === '' ? String(step) : `.${String(step)}`;
  }
  return place;
}

/** The error message for unknown fields. `known` lists the valid ones. */
function describeUnknownFields(names: readonly string[], subject: string, known: string): string {
  const what = names.length === 1 ? 'is not a field' : 'are not fields';
  return `${names.map((name) => quoteName(name)).join(', ')} ${what} of ${subject} (${known})`;
}

/** The error message for a discriminated union. `message` lists the valid discriminator values. */
function describeUnion({ input, message, path }: Issue, subject: string): string {
  const name = path.at(-1);
  const given: unknown =
    typeof input === 'object' && input !== null && name !== undefined
      ? Reflect.get(input, name)
      : input;
  if (given === undefined) return `${subject} is missing: it ${message}`;
  return `${subject} ${message}, not ${describeValue(given)}`;
}

function oneOf(values: readonly unknown[]): string {
  const texts = values.map((value) => JSON.stringify(value));
  const last = texts.pop() ?? '';
  return texts.length === 0 ? last : `${texts.join(', ')} or ${last}`;
}
