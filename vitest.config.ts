import { defineConfig } from 'vitest/config';

const LONG_MS = 600_000;

/** Its 64 clients and three replicas fill two cores, and it limits how long a restart may take. */
const UPGRADE = 'test/long/rolling-upgrade.test.ts';

const common = {
  exclude: ['test/data/**', 'node_modules/**', 'dist/**'],
  // The contexts of whoever runs the tests must not send a command to their cluster.
  env: { XDG_CONFIG_HOME: '/nonexistent' },
  testTimeout: 60_000,
  hookTimeout: 60_000,
  pool: 'forks' as const,
  // A worker keeps what it loaded: to load all anew for each file cost half of the time of `unit`.
  // So no module may remember what one file did; what a file must do once is a setup file.
  isolate: false,
  tags: [
    {
      name: 'long',
      description: 'run by `npm run test:long`, and not by `npm test`',
      timeout: LONG_MS,
    },
  ],
};

const slow = {
  ...common,
  globalSetup: ['test/processes/build.ts'],
  testTimeout: LONG_MS,
  hookTimeout: LONG_MS,
};

/**
 * `unit` is quick, and so is `http`, which checks every response against the OpenAPI document;
 * `simulation` runs worlds by seed; `processes` starts real replicas.
 *
 * `npm test` leaves to `npm run test:long` what is slow and rarely finds anything: the projects
 * `long` and `upgrade`, and the tests of the other projects that have the tag `long`. A test or a
 * suite gets it by `{ tags: 'long' }`, and a whole file by the line `@module-tag` with that name in
 * a comment.
 */
export default defineConfig({
  test: {
    // The first three projects share these workers. The third uses the time in which two wait.
    maxWorkers: 3,
    projects: [
      {
        test: {
          ...common,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [
            ...common.exclude,
            'test/http/**',
            'test/processes/**',
            'test/harness/simulator/tests/**',
            'test/long/**',
            'test/browser/**',
          ],
        },
      },
      {
        test: {
          ...common,
          name: 'http',
          include: ['test/http/**/*.test.ts'],
          setupFiles: ['test/http/openapi/watch-responses.ts'],
        },
      },
      {
        test: {
          ...common,
          name: 'simulation',
          include: ['test/harness/simulator/tests/**/*.test.ts'],
          testTimeout: 120_000,
        },
      },
      {
        test: {
          ...common,
          name: 'processes',
          include: ['test/processes/**/*.test.ts'],
          globalSetup: ['test/processes/build.ts'],
          maxWorkers: 2,
          sequence: { groupOrder: 1 },
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...slow,
          name: 'long',
          include: ['test/long/**/*.test.ts', 'test/browser/**/*.test.ts'],
          exclude: [...common.exclude, UPGRADE],
          maxWorkers: 2,
          sequence: { groupOrder: 2 },
        },
      },
      // A group of its own, so that it runs alone.
      { test: { ...slow, name: 'upgrade', include: [UPGRADE], sequence: { groupOrder: 3 } } },
    ],
  },
});
