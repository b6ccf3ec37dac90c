import { expect, test } from 'vitest';
import { z } from 'zod';
import { COMPONENTS } from '../../../src/http/openapi/building-blocks.ts';
import { API } from './api-document.ts';

test('the document has every registered schema', () => {
  const { schemas } = z.toJSONSchema(COMPONENTS, {
    uri: (name) => `#/components/schemas/${name}`,
    io: 'input',
  });
  for (const schema of Object.values(schemas)) {
    delete schema.$id;
    delete schema.$schema;
  }
  expect(Object.keys(schemas).length).toBeGreaterThan(10);
  expect(API.components.schemas).toEqual(schemas);
});
