/**
 * Finds what an OpenAPI document offers less of than an earlier one. Requests that were valid must
 * stay valid: limits may become wider and members optional, but not the other way round. Answers
 * must keep their members, with types that existing clients can read; they may get more members.
 */
import { isObject } from '../../src/runtime/json-object.ts';

type Json = Readonly<Record<string, unknown>>;
/** Whether a schema describes requests or answers. */
type Use = 'sent' | 'answered';

/** All constraints on a value, from a schema, its references and its `allOf`. */
interface Shape {
  readonly types: readonly string[] | undefined;
  readonly values: readonly string[] | undefined;
  readonly members: ReadonlyMap<string, Json>;
  readonly required: ReadonlySet<string>;
  readonly items: Json | undefined;
  readonly isClosed: boolean;
  /** All other constraints, as text by keyword. */
  readonly rules: ReadonlyMap<string, string>;
}

const LOWER_BOUNDS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'];
const UPPER_BOUNDS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'];
const OTHER_RULES = ['pattern', 'format', 'not', 'if', 'then', 'else', 'uniqueItems'];
const NOTHING: Json = {};
/** Patterns of earlier documents, each with a later one that matches all that it does. */
const WIDER_PATTERNS: ReadonlyMap<string, string> = new Map([
  [JSON.stringify('^(\\d{1,9})(ms|s|m|h)$'), JSON.stringify('^(\\d{1,12})(ms|s|m|h|d)$')],
]);

function objectAt(json: Json | undefined, name: string): Json {
  const value = json?.[name];
  return isObject(value) ? value : NOTHING;
}

function listAt(json: Json, name: string): readonly unknown[] {
  const value = json[name];
  return Array.isArray(value) ? value : [];
}

function textsAt(json: Json, name: string): readonly string[] {
  return listAt(json, name).map(String);
}

function entriesAt(json: Json, name: string): readonly (readonly [string, Json])[] {
  return Object.entries(objectAt(json, name)).filter((entry): entry is [string, Json] =>
    isObject(entry[1]),
  );
}

/** A part of a document that references can be resolved from. */
class JsonLocation {
  readonly #document: Json;
  readonly json: Json;
  readonly #shapes: WeakMap<Json, readonly Shape[]>;

  constructor(document: Json, json: Json, shapes = new WeakMap<Json, readonly Shape[]>()) {
    this.#document = document;
    this.json = json;
    this.#shapes = shapes;
  }

  at(json: Json | undefined): JsonLocation {
    return new JsonLocation(this.#document, json ?? NOTHING, this.#shapes);
  }

  /** The part itself, or the one that it refers to. */
  get resolved(): JsonLocation {
    const { $ref } = this.json;
    return typeof $ref === 'string' ? this.at(this.#find($ref)).resolved : this;
  }

  /** The name in a reference that stands alone. */
  get name(): string | undefined {
    const { $ref, ...own } = this.json;
    return typeof $ref === 'string' && Object.keys(own).length === 0
      ? $ref.replace(/^.*\//, '')
      : undefined;
  }

  /** The alternatives that a value can match. */
  shapes(): readonly Shape[] {
    const known = this.#shapes.get(this.json) ?? this.#conjunctions(this.json).map(shapeOf);
    this.#shapes.set(this.json, known);
    return known;
  }

  /** For each alternative, the schemas that must all match. */
  #conjunctions(schema: Json): readonly (readonly Json[])[] {
    const { $ref, allOf: _all, anyOf: _any, oneOf: _one, ...own } = schema;
    const together = [
      ...(typeof $ref === 'string' ? [this.#conjunctions(this.#find($ref))] : []),
      ...listAt(schema, 'allOf').map((part) => this.#conjunctions(isObject(part) ? part : NOTHING)),
      ...['anyOf', 'oneOf'].flatMap((name) => {
        const ways = listAt(schema, name).filter(isObject);
        return ways.length === 0 ? [] : [ways.flatMap((way) => this.#conjunctions(way))];
      }),
    ];
    return together.reduce<readonly (readonly Json[])[]>(
      (left, right) => left.flatMap((one) => right.map((other) => [...one, ...other])),
      [[own]],
    );
  }

  #find(ref: string): Json {
    const found = ref
      .split('/')
      .slice(1)
      .reduce<Json>((json, name) => objectAt(json, name), this.#document);
    if (found === NOTHING) throw new Error(`${ref} leads nowhere`);
    return found;
  }
}

function shapeOf(parts: readonly Json[]): Shape {
  const members = new Map<string, Json>();
  const rules = new Map<string, string>();
  let types: readonly string[] | undefined;
  let values: readonly string[] | undefined;
  for (const part of parts) {
    for (const [name, schema] of entriesAt(part, 'properties')) {
      const before = members.get(name);
      members.set(name, before === undefined ? schema : { allOf: [before, schema] });
    }
    if (part['type'] !== undefined) types = common(types, [part['type']].flat().map(String));
    const fixed = 'const' in part ? [part['const']] : part['enum'];
    if (Array.isArray(fixed)) {
      values = common(
        values,
        fixed.map((value) => JSON.stringify(value)),
      );
    }
    for (const rule of [...LOWER_BOUNDS, ...UPPER_BOUNDS, ...OTHER_RULES]) {
      if (part[rule] !== undefined) rules.set(rule, JSON.stringify(part[rule]));
    }
  }
  return {
    types,
    values,
    members,
    required: new Set(parts.flatMap((part) => textsAt(part, 'required'))),
    items: parts.map((part) => part['items']).find(isObject),
    isClosed: parts.some((part) => part['additionalProperties'] === false),
    rules,
  };
}

function common(left: readonly string[] | undefined, right: readonly string[]): readonly string[] {
  return left === undefined ? right : left.filter((one) => right.includes(one));
}

/**
 * Describes each difference. If there is none, clients of the earlier document work with the later
 * one.
 */
export function narrowings(before: Json, now: Json): readonly string[] {
  const found = new Set<string>();
  const compared = new Set<string>();
  const [old, next] = [new JsonLocation(before, before), new JsonLocation(now, now)];
  for (const [path, methods] of entriesAt(before, 'paths')) {
    for (const method of Object.keys(methods)) {
      const where = `${method.toUpperCase()} ${path}`;
      const later = objectAt(objectAt(now, 'paths'), path);
      if (later[method] === undefined) found.add(`${where} is gone`);
      else compareOperation(where, objectAt(methods, method), objectAt(later, method));
    }
  }
  return [...found];

  function compareOperation(where: string, earlier: Json, later: Json): void {
    const parametersOf = (operation: Json, from: JsonLocation) =>
      new Map(
        listAt(operation, 'parameters')
          .filter(isObject)
          .map((one) => from.at(one).resolved.json)
          .map((one) => [`${String(one['in'])} parameter ${String(one['name'])}`, one]),
      );
    const [olds, news] = [parametersOf(earlier, old), parametersOf(later, next)];
    for (const [name, parameter] of olds) {
      const same = news.get(name);
      if (same === undefined) found.add(`${where}: ${name} is gone`);
      else compareSchemas(`${where}: ${name}`, 'sent', parameter, same);
    }
    for (const [name, parameter] of news) {
      const wasRequired = olds.get(name)?.['required'] === true;
      if (parameter['required'] === true && !wasRequired)
        found.add(`${where}: ${name} is required`);
    }
    const [oldBody, newBody] = [earlier, later].map((one) => objectAt(one, 'requestBody'));
    if (newBody?.['required'] === true && oldBody?.['required'] !== true) {
      found.add(`${where}: a body is required`);
    }
    compareContent(`${where}: body`, 'sent', oldBody, newBody);
    for (const [status, response] of entriesAt(earlier, 'responses')) {
      const same = objectAt(later, 'responses')[status];
      if (!isObject(same)) found.add(`${where}: status ${status} is gone`);
      else compareResponses(`${where}: ${status}`, old.at(response), next.at(same));
    }
  }

  function compareResponses(where: string, earlier: JsonLocation, later: JsonLocation): void {
    const [response, same] = [earlier.resolved.json, later.resolved.json];
    for (const [name, header] of entriesAt(response, 'headers')) {
      const other = objectAt(same, 'headers')[name];
      if (!isObject(other)) {
        found.add(`${where}: header ${name} is gone`);
        continue;
      }
      const [was, is] = [old.at(header).resolved.json, next.at(other).resolved.json];
      if (was['required'] === true && is['required'] !== true) {
        found.add(`${where}: header ${name} may be missing`);
      }
      compareSchemas(`${where}: header ${name}`, 'answered', was, is);
    }
    compareContent(where, 'answered', response, same);
  }

  function compareContent(where: string, use: Use, was: Json = NOTHING, is: Json = NOTHING): void {
    for (const [type, media] of entriesAt(was, 'content')) {
      const same = objectAt(is, 'content')[type];
      if (!isObject(same)) found.add(`${where}: ${type} is gone`);
      else {
        compareSchemas(`${where}: ${type}`, use, media, same);
        compareSchemas(`${where}: ${type}, each line`, use, media, same, 'x-lines');
      }
    }
  }

  function compareSchemas(where: string, use: Use, was: Json, is: Json, at = 'schema'): void {
    const [earlier, later] = [old.at(objectAt(was, at)), next.at(objectAt(is, at))];
    for (const line of narrower(where, use, earlier, later)) found.add(line);
  }

  function narrower(
    where: string,
    use: Use,
    was: JsonLocation,
    is: JsonLocation,
  ): readonly string[] {
    const { name } = was;
    if (name === undefined || name !== is.name) return narrowerValue(where, use, was, is);
    // A schema with a name is compared once, under its name.
    const pair = `${use} ${name}`;
    if (compared.has(pair)) return [];
    compared.add(pair);
    for (const line of narrowerValue(name, use, was, is)) found.add(line);
    return [];
  }

  /** Each earlier alternative must still match one of the later ones. */
  function narrowerValue(
    where: string,
    use: Use,
    was: JsonLocation,
    is: JsonLocation,
  ): readonly string[] {
    const ways = is.shapes();
    return was.shapes().flatMap((shape) => {
      const tried = ways.map((way) => narrowerShape(where, use, shape, way));
      return tried.toSorted((a, b) => a.length - b.length)[0] ?? [];
    });
  }

  function narrowerShape(where: string, use: Use, was: Shape, is: Shape): readonly string[] {
    const lines: string[] = [];
    for (const [name, schema] of was.members) {
      const same = is.members.get(name);
      const place = `${where}.${name}`;
      if (same === undefined) lines.push(`${place} is gone`);
      else lines.push(...narrower(place, use, old.at(schema), next.at(same)));
    }
    if (was.items !== undefined && is.items !== undefined) {
      lines.push(...narrower(`${where}[]`, use, old.at(was.items), next.at(is.items)));
    }
    const missing = (was.values ?? []).filter((value) => is.values?.includes(value) === false);
    if (missing.length > 0) lines.push(`${where} is never ${missing.join(', ')}`);
    const rules = use === 'sent' ? stricter(was, is) : unreadable(was, is);
    return [...lines, ...rules.map((rule) => `${where} ${rule}`)];
  }
}

/** Requests that were valid and are refused now. */
function stricter(was: Shape, is: Shape): readonly string[] {
  const lines: string[] = [];
  for (const name of is.required) if (!was.required.has(name)) lines.push(`must have ${name}`);
  const lost = (was.types ?? ['any type']).filter((type) => is.types?.includes(type) === false);
  if (lost.length > 0) lines.push(`may not be of ${lost.join(', ')}`);
  if (was.values === undefined && is.values !== undefined) lines.push('has fixed values');
  if (is.isClosed && !was.isClosed) lines.push('takes no other members');
  for (const [rule, text] of is.rules) {
    const before = was.rules.get(rule);
    if (before !== undefined && isWithin(rule, Number(before), Number(text))) continue;
    if (before !== undefined && WIDER_PATTERNS.get(before) === text) continue;
    if (before !== text) lines.push(`has ${rule} ${text}, not ${before ?? 'any'}`);
  }
  return lines;
}

function isWithin(rule: string, before: number, now: number): boolean {
  if (LOWER_BOUNDS.includes(rule)) return now <= before;
  return UPPER_BOUNDS.includes(rule) && now >= before;
}

/** Answers that existing clients cannot read. */
function unreadable(was: Shape, is: Shape): readonly string[] {
  const lines: string[] = [];
  for (const name of was.required) if (!is.required.has(name)) lines.push(`may lack ${name}`);
  const { types } = was;
  const strange = (is.types ?? ['any type']).filter((type) => types?.includes(type) === false);
  if (strange.length > 0) lines.push(`may be of ${strange.join(', ')}`);
  return lines;
}
