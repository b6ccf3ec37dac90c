import { expect, test } from 'vitest';
import { variableWarnings } from '../../src/cli/misspelled-variables.ts';
import { settingsOf } from '../../src/config/setting-sources.ts';
import { configSchema } from '../../src/config/settings-schema.ts';

test.each([
  ['SYNOD_ENDPOINT', 'SYNOD_ENDPOINTS'],
  ['SYNOD_TOKEN', 'SYNOD_TOKEN_FILE'],
  ['SYNOD_CA_CERT', 'SYNOD_CACERT'],
])('%s causes a warning, unless %s is set too', (written, meant) => {
  expect(variableWarnings({ [written]: 'x' })).toEqual([
    `Warning: ${written} has no effect; did you mean ${meant}?`,
  ]);
  expect(variableWarnings({ [written]: 'x', [meant]: 'x' })).toEqual([]);
});

test('the settings of a replica and the variables of an inner command cause none', () => {
  const others = 'CONFIG SECRET ADMIN_TOKEN KEY VALUE EVENT REVISION FENCE CERT'.split(' ');
  const names = settingsOf(configSchema)
    .map(({ variable }) => variable)
    .concat(others.map((name) => `SYNOD_${name}`));
  expect(variableWarnings(Object.fromEntries(names.map((name) => [name, 'x'])))).toEqual([]);
});
