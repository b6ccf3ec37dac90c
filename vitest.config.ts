import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin } from 'vitest/config';
import type { ProjectConfig } from 'vitest/node';

/** These tests run the build, as a user does. */
const PROCESSES = 'test/{failover,processes}/**/*.test.ts';
const SLOW =
  'test/{browser,capacity,cluster,commands,compatibility,docker,package,setup,torture,upgrade}/**/*.test.ts';
/** These get only the CPU time that other suites leave. */
const SEARCH = 'test/search/**/*.test.ts';

/**
 * Tests that need the fake clock or `Math.random` to themselves. In a shared worker, the clients and
 * connections that earlier files left behind would set timers on that clock too. Nor would a mock
 * reach the modules that they loaded.
 */
export const ISOLATED = [
  'test/cli/heavy/members-apply.test.ts',
  'test/client/heavy/model.test.ts',
  'test/client/large-writes.test.ts',
  'test/client/readiness-probes.test.ts',
  'test/released/applying-table.test.ts',
  'test/storage/directory/optional-file.test.ts',
];

const SEEDED = fileURLToPath(new URL('test/support/seeded-fast-check.ts', import.meta.url));

/** Unlike a setup file, this costs nothing in the test files that do not import fast-check. */
const seededFastCheck: Plugin = {
  name: 'seeded-fast-check',
  enforce: 'pre',
  resolveId: (id, importer) => (id === 'fast-check' && importer !== SEEDED ? SEEDED : undefined),
};

const EXCLUDED = ['test/data/**', 'node_modules/**', 'dist/**'];
const BUILT = { globalSetup: ['test/processes/build.ts'] };

function project(name: string, timeoutMs: number, options: ProjectConfig) {
  const test: ProjectConfig = {
    name,
    exclude: EXCLUDED,
    // The examples import the package by its name.
    alias: { 'synod/client': fileURLToPath(new URL('src/client/client.ts', import.meta.url)) },
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    pool: 'forks',
    // A worker keeps what it loaded: to load all anew for each file cost half of the time of `unit`.
    // So no module may remember what one file did; what a file must do once is a setup file.
    isolate: false,
    ...options,
  };
  return { test, plugins: [seededFastCheck] };
}

/** A project only says how its files run. scripts/check/suites.mjs says which suite runs them. */
export default defineConfig({
  test: {
    globalSetup: ['test/support/environment.ts'],
    maxWorkers: 2,
    coverage: {
      include: ['src/**/*.ts'],
      reporter: ['text-summary', 'html'],
      reportsDirectory: 'runs/coverage',
      reportOnFailure: true,
    },
    projects: [
      project('in-process', 60_000, {
        include: ['test/**/*.test.ts'],
        exclude: [...EXCLUDED, ...ISOLATED, PROCESSES, SLOW, SEARCH],
        setupFiles: ['test/http/openapi/watch-responses.ts'],
      }),
      project('isolated', 60_000, { include: ISOLATED, isolate: true }),
      project('processes', 120_000, { include: [PROCESSES], ...BUILT }),
      // After the others, because the data of a release only opens on its own ports.
      project('slow', 600_000, { include: [SLOW], sequence: { groupOrder: 1 }, ...BUILT }),
      project('search', 3_600_000, { include: [SEARCH], ...BUILT }),
    ],
  },
});
