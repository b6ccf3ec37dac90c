import { homedir } from 'node:os';
import { expect, test } from 'vitest';
import { isolate } from './environment.ts';

test('accounts, proxies and telemetry settings are hidden', () => {
  const hidden = ['AWS_PROFILE', 'OTEL_EXPORTER_OTLP_ENDPOINT', 'HTTPS_PROXY', 'all_proxy'];
  const env = Object.fromEntries([...hidden, 'PATH', 'HOME'].map((name) => [name, 'own']));
  isolate(env, '/empty');
  expect(Object.keys(env).filter((name) => env[name] === 'own')).toEqual(['PATH']);
});

test('the workers run in that environment', () => {
  expect(homedir()).toContain('synod-home-');
  expect(
    Object.entries(process.env).filter(([name]) => /^AWS_(?!SDK_JS)|^OTEL_|_PROXY$/i.test(name)),
  ).toEqual([['AWS_EC2_METADATA_DISABLED', 'true']]);
});
