/**
 * Names that are not settings: ignored if Kubernetes set them, otherwise refused with a suggestion.
 */
import { expect, test } from 'vitest';
import { settingsIn } from '../../src/config/flags.ts';
import { loadConfig } from '../../src/config/config.ts';

const CONFIG = ['--config', 'config/replica-1.json'];

function problemsOf(env: Record<string, string>, ...argv: readonly string[]): readonly string[] {
  const loaded = loadConfig({ flags: settingsIn([...CONFIG, ...argv]), env });
  return loaded.type === 'refused' ? loaded.problems : [];
}

/** The variables that Kubernetes sets for a Service, according to its documentation. */
function serviceVariables(name: string, host = '10.96.0.7', port = 7600): Record<string, string> {
  const all = `${name}_PORT_${port}_TCP`;
  return {
    [`${name}_SERVICE_HOST`]: host,
    [`${name}_SERVICE_PORT`]: String(port),
    [`${name}_SERVICE_PORT_CLIENT_API`]: String(port),
    [`${name}_PORT`]: `tcp://${host}:${port}`,
    [all]: `tcp://${host}:${port}`,
    [`${all}_PROTO`]: 'tcp',
    [`${all}_PORT`]: String(port),
    [`${all}_ADDR`]: host,
  };
}

test.each(['SYNOD', 'SYNOD_CLIENT', 'SYNOD_LISTEN_CLIENT', 'SYNOD_0', 'SYNOD_PORT'])(
  'variables that Kubernetes sets for a Service are ignored: %s',
  (name) => {
    expect(problemsOf(serviceVariables(name))).toEqual([]);
    expect(problemsOf(serviceVariables(name, '[fd00::7]'.slice(1, -1)))).toEqual([]);
    for (const [variable, value] of Object.entries(serviceVariables(name))) {
      expect(problemsOf({ [variable]: value })).toEqual([]);
    }
  },
);

test('the variables of the CLI are skipped', () => {
  const settings = { SYNOD_ENDPOINTS: 'http://a:1', SYNOD_TOKEN_FILE: '/x', SYNOD_TIMEOUT: '5s' };
  const event = { SYNOD_EVENT: 'put', SYNOD_KEY: 'a', SYNOD_REVISION: '7', SYNOD_VALUE: 'b' };
  const env = { ...settings, ...event, SYNOD_FENCE: 'migration=3' };
  expect(problemsOf(env)).toEqual([]);
});

test('an unknown variable is refused with a suggestion', () => {
  const problem = 'SYNOD_LOG_LEVLE: unknown setting; did you mean SYNOD_LOG_LEVEL?';
  expect(problemsOf({ ...serviceVariables('SYNOD'), SYNOD_LOG_LEVLE: 'debug' })).toEqual([problem]);
  expect(problemsOf({ SYNOD_CLIENT_PORT: '7600' })).toEqual([
    'SYNOD_CLIENT_PORT: unknown setting; did you mean SYNOD_LISTEN_CLIENT_PORT?',
  ]);
  expect(problemsOf({ SYNOD_SERVICE_HOST: 'replica-1' })).toHaveLength(1);
  expect(problemsOf({ SYNOD_SECRETFILE: '/x' })[0]).toMatch(/did you mean SYNOD_SECRET_FILE\?$/);
  expect(problemsOf({ SYNOD_WHATEVER: 'x' })).toEqual(['SYNOD_WHATEVER: unknown setting']);
});

test('an unknown flag is refused with a suggestion', () => {
  expect(problemsOf({}, '--timing-tickms', '20')).toEqual([
    '--timing-tickms: unknown flag; did you mean --timing-tick-ms? (--help lists all flags)',
  ]);
  expect(problemsOf({}, '--chekc')).toEqual([
    '--chekc: unknown flag; did you mean --check? (--help lists all flags)',
  ]);
  expect(problemsOf({}, '--zzzzzzzz')).toEqual([
    '--zzzzzzzz: unknown flag (--help lists all flags)',
  ]);
});

test('--check checks the configuration without starting the replica', () => {
  expect(loadConfig({ flags: settingsIn([...CONFIG, '--check']), env: {} })).toMatchObject({
    type: 'checked',
    config: { replicaId: 1 },
  });
  expect(problemsOf({}, '--check', '--replica-id=4')).toHaveLength(1);
  expect(problemsOf({}, '--check', '--listen-peer-host=0.0.0.0')).toHaveLength(1);
});

test('a line break after a number in a variable is ignored', () => {
  expect(
    loadConfig({ flags: settingsIn(CONFIG), env: { SYNOD_REPLICA_ID: '2\r\n' } }),
  ).toMatchObject({
    config: { replicaId: 2 },
  });
});
