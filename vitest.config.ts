import { defineConfig } from 'vitest/config';

const common = {
  exclude: ['test/data/**', 'node_modules/**', 'dist/**'],
  testTimeout: 60_000,
  hookTimeout: 60_000,
  pool: 'forks' as const,
  // A worker keeps what it loaded: to load all anew for each file cost half of the time of `unit`.
  // So no module may remember what one file did; what a file must do once is a setup file.
  isolate: false,
};

/**
 * `unit` is quick, and so is `http`, which watches what is answered; `simulation` runs worlds by
 * seed; `processes` starts real replicas. `long` has what takes minutes and rarely finds anything:
 * `npm run test:long` runs it, and `npm test` does not.
 */
export default defineConfig({
  test: {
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
          maxWorkers: 2,
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...common,
          name: 'http',
          include: ['test/http/**/*.test.ts'],
          setupFiles: ['test/http/openapi/watch-answers.ts'],
          maxWorkers: 2,
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...common,
          name: 'simulation',
          include: ['test/harness/simulator/tests/**/*.test.ts'],
          maxWorkers: 2,
          sequence: { groupOrder: 1 },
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
          sequence: { groupOrder: 2 },
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...common,
          name: 'long',
          include: ['test/long/**/*.test.ts', 'test/browser/**/*.test.ts'],
          globalSetup: ['test/processes/build.ts'],
          maxWorkers: 2,
          sequence: { groupOrder: 3 },
          testTimeout: 600_000,
          hookTimeout: 600_000,
        },
      },
    ],
  },
});
