import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin } from 'vitest/config';

const LONG_MS = 600_000;
/** Tests with the tag `search` get only the CPU time that other suites leave. */
const BACKGROUND_MS = 3_600_000;

/** The suites that have a folder in `test`, and how many of their files run at a time. */
const FOLDERS = {
  setup: 2,
  search: 2,
  commands: 2,
  cluster: 2,
  browser: 2,
  compatibility: 2,
  package: 1,
  upgrade: 1,
  capacity: 1,
  torture: 1,
  docker: 1,
};

/** A tag moves a slow test from its file's suite to the suite of that name. */
const TAGS = ['search', 'commands', 'cluster', 'torture', 'upgrade', 'package'];

/** The layers that replicate and store data, below the APIs. */
const CORE = 'test/{paxos,kv,storage,transport,replica,host}/**/*.test.ts';

/** Tests of the core and of the simulator for which `npm test` has no time. */
const HEAVY = [
  'test/storage/legacy-store/**/*.test.ts',
  'test/storage/engine/{engine-model,index/key-index}.test.ts',
  'test/replica/{adaptive-timeout,bulk-deletes,memory-shares}.test.ts',
  'test/harness/simulator/tests/{isolation,planted-bugs}.test.ts',
];

/** Tests that read the source and the docs as text: quotations, imports and links. */
const HOUSE = ['test/house/**/*.test.ts', 'test/scripts/entries.test.ts'];

/** Real clusters that serve clients, and whose leader is killed or paused. */
const FAILOVER = 'test/processes/{any-replica,crash,paused-leader}.test.ts';

/**
 * Tests that need the fake clock or `Math.random` to themselves. In a shared worker, the clients and
 * connections that earlier files left behind would set timers on that clock too.
 */
export const ISOLATED = [
  'test/cli/members-apply.test.ts',
  'test/client/model.test.ts',
  'test/client/readiness-probes.test.ts',
];

const SEEDED = fileURLToPath(new URL('test/support/seeded-fast-check.ts', import.meta.url));

/** Unlike a setup file, this costs nothing in the test files that do not import fast-check. */
const seededFastCheck: Plugin = {
  name: 'seeded-fast-check',
  enforce: 'pre',
  resolveId: (id, importer) => (id === 'fast-check' && importer !== SEEDED ? SEEDED : undefined),
};

const common = {
  exclude: ['test/data/**', 'node_modules/**', 'dist/**'],
  // The examples import the package by its name.
  alias: { 'synod/client': fileURLToPath(new URL('src/client/client.ts', import.meta.url)) },
  testTimeout: 60_000,
  hookTimeout: 60_000,
  pool: 'forks' as const,
  // A worker keeps what it loaded: to load all anew for each file cost half of the time of `unit`.
  // So no module may remember what one file did; what a file must do once is a setup file.
  isolate: false,
  tags: TAGS.map((name) => ({ name, timeout: name === 'search' ? BACKGROUND_MS : LONG_MS })),
};

const processes = {
  ...common,
  globalSetup: ['test/processes/build.ts'],
  maxWorkers: 2,
  sequence: { groupOrder: 1 },
  testTimeout: 120_000,
  hookTimeout: 120_000,
};

const slow = {
  ...common,
  globalSetup: ['test/processes/build.ts'],
  testTimeout: LONG_MS,
  hookTimeout: LONG_MS,
};

/**
 * Each test file is in exactly one project: `unit` takes those that no other project includes.
 * `http` checks every response against the OpenAPI document. scripts/check/suites.mjs assigns the
 * projects and the tags to suites.
 */
export default defineConfig({
  test: {
    globalSetup: ['test/support/environment.ts'],
    // The in-process projects share these workers: three for two cores, because tests often wait.
    maxWorkers: 3,
    coverage: {
      include: ['src/**/*.ts'],
      reporter: ['text-summary', 'html'],
      reportsDirectory: 'runs/coverage',
      reportOnFailure: true,
    },
    projects: [
      {
        test: { ...common, name: 'core', include: [CORE], exclude: [...common.exclude, ...HEAVY] },
      },
      { test: { ...common, name: 'heavy', include: HEAVY } },
      { test: { ...common, name: 'house', include: HOUSE } },
      { test: { ...common, name: 'isolated', include: ISOLATED, isolate: true } },
      {
        test: {
          ...common,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [
            ...common.exclude,
            CORE,
            ...HOUSE,
            ...ISOLATED,
            'test/http/**',
            'test/processes/**',
            'test/harness/simulator/tests/**',
            ...Object.keys(FOLDERS).map((name) => `test/${name}/**`),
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
          exclude: [...common.exclude, ...HEAVY],
          testTimeout: 120_000,
        },
      },
      { test: { ...processes, name: 'failover', include: [FAILOVER] } },
      {
        test: {
          ...processes,
          name: 'processes',
          include: ['test/processes/**/*.test.ts'],
          exclude: [...common.exclude, FAILOVER],
        },
      },
      ...Object.entries(FOLDERS).map(([name, maxWorkers], at) => ({
        test: {
          ...slow,
          name,
          include: [`test/${name}/**/*.test.ts`],
          maxWorkers,
          sequence: { groupOrder: 2 + at },
        },
      })),
    ].map(({ test }) => ({ test, plugins: [seededFastCheck] })),
  },
});
