/** The components of `/openapi.json`: schemas, response headers and request header parameters. */
import { z } from 'zod';
import { RESPONSE_HEADERS, type ResponseHeader, REQUEST_HEADERS } from './headers.ts';
import type { HeaderJson, Json, ParameterJson, RefJson } from './openapi-types.ts';
import { COMPONENTS } from './building-blocks.ts';

/**
 * Converts the registered schemas to JSON Schema. Request objects forbid unknown fields. Response
 * objects allow them, because later versions may add fields.
 */
function jsonSchemas(): Readonly<Record<string, Json>> {
  const { schemas } = z.toJSONSchema(COMPONENTS, { io: 'input', uri: schemaUri });
  const named = Object.entries(schemas).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(named.map(([name, schema]) => [name, withoutIds(schema)]));
}

function schemaUri(name: string): string {
  return `#/components/schemas/${name}`;
}

function withoutIds({ $id: _id, $schema: _dialect, ...schema }: Json): Json {
  return schema;
}

/** Returns the `$ref` to a schema. Throws if the schema is not registered in `COMPONENTS`. */
export function refOf(schema: z.ZodType): RefJson {
  const name = COMPONENTS.get(schema)?.id;
  if (name === undefined) throw new Error('a schema of the API has no name');
  return { $ref: schemaUri(name) };
}

/** Builds two OpenAPI components for each response header: a required and an optional variant. */
function headers(): Readonly<Record<string, HeaderJson>> {
  return Object.fromEntries(
    Object.entries(RESPONSE_HEADERS).flatMap(([name, { description, schema }]) => [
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
    Object.entries(REQUEST_HEADERS).map(([name, { description, schema }]) => [
      name,
      { name, in: 'header', required: false, description, schema },
    ]),
  );
}

/** Builds the OpenAPI components. Called lazily, as it costs a tenth of the program's load time. */
export function* makeComponents() {
  // Converting the schemas is the longest step, so yield before and after it.
  yield;
  const schemas = jsonSchemas();
  yield;
  return { schemas, headers: headers(), parameters: headerParameters() };
}
