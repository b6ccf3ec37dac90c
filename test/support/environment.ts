/**
 * The global set-up of all tests. It hides the accounts, proxies and telemetry settings of whoever
 * runs them, so that no library finds a way off the machine. Workers and their children inherit it.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { addFetchedTools, TEST_CACHE } from '../harness/processes/fetched-tools.ts';

const PROXY = /_PROXY$/i;
const CLOUD = /^(AWS|OTEL)_/;

export function isolate(env: NodeJS.ProcessEnv, home: string): void {
  const forInstalling = Object.entries(env).filter(([name]) => name === 'HOME' || PROXY.test(name));
  for (const name of Object.keys(env)) if (CLOUD.test(name) || PROXY.test(name)) delete env[name];
  env['TEST_INSTALL_VARIABLES'] ??= JSON.stringify(Object.fromEntries(forInstalling));
  // git may need the user's `safe.directory` to read this checkout.
  env['GIT_CONFIG_GLOBAL'] ??= path.join(homedir(), '.gitconfig');
  Object.assign(env, {
    HOME: home,
    TEST_CACHE,
    // Go would compile its standard library again for each new home folder.
    GOCACHE: path.join(TEST_CACHE, 'go-build'),
    // The contexts of whoever runs the tests must not send a command to their cluster.
    XDG_CONFIG_HOME: '/nonexistent',
    AWS_EC2_METADATA_DISABLED: 'true',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  });
}

/** With the user's home and proxy, for the package managers that some tests run. */
export function installEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, ...JSON.parse(process.env['TEST_INSTALL_VARIABLES'] ?? '{}') };
}

export function setup(): () => void {
  const home = mkdtempSync(path.join(tmpdir(), 'synod-home-'));
  isolate(process.env, home);
  addFetchedTools(process.env);
  return () => rmSync(home, { recursive: true, force: true, maxRetries: 5 });
}
