/** The components of `/openapi.json`: schemas, headers, and parameters that are headers. */
import { z } from 'zod';
import { RESPONSE_HEADERS, type ResponseHeader, REQUEST_HEADERS } from './headers.ts';
import type { HeaderJson, Json, ParameterJson, RefJson } from './openapi-types.ts';
import { COMPONENTS } from './building-blocks.ts';

/**
 * Objects in responses may get more fields in later versions, so their schemas stay open. Those in
 * requests are closed.
 */
function jsonSchemas(): Readonly<Record<string, Json>> {
  const { schemas } = z.toJSONSchema(COMPONENTS, { uri: schemaUri, io: 'input' });
  const sorted = Object.entries(schemas).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(sorted.map(([name, schema]) => [name, withoutIds(schema)]));
}

function schemaUri(name: string): string {
  return `#/components/schemas/${name}`;
}

function withoutIds({ $id: _id, $schema: _dialect, ...schema }: Json): Json {
  return schema;
}

/** Throws if the schema has no name. */
export function refOf(schema: z.ZodType): RefJson {
  const name = COMPONENTS.get(schema)?.id;
  if (name === undefined) throw new Error('a schema of the API has no name');
  return { $ref: schemaUri(name) };
}

/** Each header has two components: one that is always present, and one that is optional. */
function headers(): Readonly<Record<string, HeaderJson>> {
  return Object.fromEntries(
    Object.entries(RESPONSE_HEADERS).flatMap(([name, { about: description, schema }]) => [
      [name, { description, required: true, schema }],
      [`Optional-${name}`, { description, required: false, schema }],
    ]),
  );
}

export function headerRef(name: ResponseHeader, isRequired: boolean): RefJson {
  return { $ref: `#/components/headers/${isRequired ? name : `Optional-${name}`}` };
}

function headerParameters(): Readonly<Record<string, ParameterJson>> {
  return Object.fromEntries(
    Object.entries(REQUEST_HEADERS).map(([name, { about: description, schema }]) => [
      name,
      { name, in: 'header', required: false, description, schema },
    ]),
  );
}

/** Takes a tenth of the time that loading the program takes, so it is called only when needed. */
export function makeComponents() {
  return { schemas: jsonSchemas(), headers: headers(), parameters: headerParameters() };
}
