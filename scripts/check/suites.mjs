/** The suites of `npm run test:all`, in the order in which they run. */
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';

const { version } = createRequire(import.meta.url)('../../package.json');

/**
 * @typedef {object} Suite
 * @property {string} proves
 * @property {readonly import('./steps.mjs').Step[]} steps
 * @property {readonly import('./steps.mjs').Step[]} [background] Steps that only need CPU. They
 *   start with the first suite, at the lowest priority, and use the time in which clusters wait.
 * @property {readonly string[]} [tools] Names that scripts/fetch-tools knows.
 * @property {readonly string[]} [setup] Files of test/setup, which build what the steps share.
 * @property {boolean} [onlyIfNamed]
 */

/** The folders of `test` that belong to each suite. All others belong to `unit`. */
const FOLDERS = {
  check: ['house'],
  core: ['paxos', 'kv', 'storage', 'http', 'etcd', 'client', 'cli', 'failover'],
  processes: ['processes'],
  search: ['search'],
  thorough: ['harness', 'scripts', 'course', 'examples', 'kubernetes'],
  commands: ['commands'],
  cluster: ['cluster'],
  browser: ['browser'],
  release: ['upgrade', 'package'],
  torture: ['torture', 'capacity'],
  compatibility: ['compatibility'],
  docker: ['docker'],
  'set-up': ['setup'],
};

/** These subfolders keep slow tests out of `npm test`, and `thorough` also out of `.ci/run`. */
const SUBFOLDERS = { unit: ['heavy', 'openapi'], thorough: ['thorough'] };

const find = (table, name) => Object.keys(table).find((suite) => table[suite].includes(name));

export function suiteOf(file) {
  const [, folder, inner] = file.split('/');
  return find(SUBFOLDERS, inner) ?? find(FOLDERS, folder) ?? 'unit';
}

export const TEST_FILES = readdirSync(new URL('../../test', import.meta.url), { recursive: true })
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => `test/${name}`);

/** `workers` files run at a time. Three suit two cores where tests often wait. */
function tests(name, workers, isWanted = (file) => suiteOf(file) === name) {
  return { name: `tests of ${name}`, workers, files: TEST_FILES.filter(isWanted) };
}

const folder = (name, workers) => tests(name, workers, (file) => file.startsWith(`${name}/`));

const inProcess =
  (...suites) =>
  (file) =>
    suites.includes(suiteOf(file)) && !file.startsWith('test/search/');

function script(line) {
  const [name, ...args] = line.split(' ');
  return { name: line, command: ['npm', 'run', '--silent', name, '--', ...args] };
}

export const KNOWN_TYPES = 'runs/types';

function types(project) {
  const known = `${KNOWN_TYPES}/${project}/known.tsbuildinfo`;
  const command = ['tsc', '--noEmit', '-p', project, '--incremental', '--tsBuildInfoFile', known];
  return { name: `types of ${project}/tsconfig.json`, command };
}

const quiet = (step) => ({ isQuiet: true, ...step });

/** @type {Readonly<Record<string, Suite>>} */
export const SUITES = {
  check: {
    proves: 'types, lint, format, imports and links are clean: this is npm run check',
    steps: [
      ...['.', 'src/ui', 'test/harness/torture/report/page'].map(types).map(quiet),
      quiet({ name: 'lint', command: ['oxlint', '--type-aware', '--quiet'] }),
      quiet({ name: 'format', command: ['oxfmt', '--check'] }),
      tests('check', 2),
    ],
  },
  core: {
    proves: 'Paxos, storage, both ports, the client and the CLI work: this is npm test',
    steps: [tests('core', 3)],
  },
  unit: {
    proves: 'all other parts of the product work, each in one process',
    tools: ['age', 'curl', 'etcd', 'gcc', 'promtool', 'rclone', 'systemd-analyze'],
    steps: [tests('unit', 3)],
  },
  processes: {
    proves: 'the built server and CLI lose no write, open released data, and follow the manual',
    tools: ['curl', 'strace'],
    steps: [tests('processes', 3)],
  },
  smoke: {
    proves: 'one view of the web UI works, and so does the upgrade from the last release',
    onlyIfNamed: true,
    tools: ['chromium'],
    steps: [
      {
        name: 'tests of smoke',
        workers: 2,
        files: ['test/browser/keys.test.ts', 'test/upgrade/last-release.test.ts'],
      },
    ],
  },
  search: {
    proves: 'the simulator, the explorer and the fuzzer find no bug, except a few planted ones',
    // Steps that can use both cores come last, when the suites above may have ended.
    background: [
      ...['explore', 'fuzz --seeds 2000'].map(script),
      script('mutants --quick --baseline 0 --only M01,M06b,M13,M14,M23a'),
      tests('search', 2),
      script('simulate --from 41 --seeds 200'),
    ],
    steps: [],
  },
  thorough: {
    proves: 'the slowest cases in one process, all planted bugs, the test tools and the chart',
    tools: ['age', 'curl', 'etcd', 'gcc', 'helm', 'rclone'],
    background: [script('fuzz --from 2001 --seeds 8000'), folder('test/search/thorough', 2)],
    // Not in the background: two runs of `mutants` at once would overwrite each other's copies.
    steps: [tests('thorough', 3, inProcess('thorough')), script('mutants --quick')],
  },
  commands: {
    proves: 'the other commands, the scripts and the examples work as the manual says',
    tools: ['age', 'curl', 'etcd', 'gcc', 'go', 'rclone', 'setfacl', 'tini'],
    steps: [tests('commands', 3)],
  },
  cluster: {
    proves: 'real clusters have all features, and survive crashes, bad disks and slow links',
    tools: ['chromium', 'curl', 'etcd', 'gcc', 'prometheus', 'promtool', 'strace'],
    steps: [tests('cluster', 3)],
  },
  browser: {
    proves: 'the web UI, the course and the client work in Chromium, and a tour in Firefox',
    tools: ['chromium', 'firefox'],
    setup: ['upgrade'],
    steps: [tests('browser', 2)],
  },
  release: {
    proves: 'the packed files install and run, and each earlier release upgrades under load',
    tools: ['age', 'bun', 'curl', 'debootstrap', 'deno', 'ip', 'rclone'],
    setup: ['upgrade', 'package'],
    steps: [tests('release', 2)],
  },
  compatibility: {
    proves: "etcd's clients and Kubernetes work, and data arrives from etcd and Consul",
    tools: [
      'bun',
      'consul',
      'curl',
      'deno',
      'docker-compose',
      'etcd',
      'go',
      'haproxy',
      'helm',
      'jq',
      'kubernetes',
      'kubernetes-source',
      'nghttp',
      'nginx',
      'patroni',
      'prometheus',
      'promtool',
      'python-dotenv',
      'python-etcd3',
      'traefik',
      'yq',
    ],
    steps: [tests('compatibility', 2), script('compatibility --jobs 2')],
  },
  // The background steps have ended here. Even at their priority, they would disturb what follows.
  torture: {
    proves: 'a cluster is linearizable under random faults, and calm at its limits',
    tools: ['gcc', 'ip'],
    setup: ['upgrade'],
    steps: [
      folder('test/capacity', 1),
      folder('test/torture', 2),
      {
        ...script('torture --profile quick'),
        beside: [quiet(script('torture --profile production --minutes 3'))],
      },
    ],
  },
  docker: {
    proves: 'the image and docker-compose.yml work on a Docker engine',
    onlyIfNamed: true,
    steps: [tests('docker', 1)],
  },
  kubelet: {
    proves: 'the Helm chart works on a kubelet, with the image that .ci/release has saved',
    onlyIfNamed: true,
    tools: ['age', 'containerd', 'coredns', 'helm', 'ip', 'iptables', 'kubernetes', 'rclone'],
    steps: [
      script(
        `compatibility pods --image runs/release/synod-image-${version}.tar.gz --released-image runs/released-image.tar`,
      ),
    ],
  },
  soak: {
    proves:
      'a cluster survives an hour of all faults, does not leak, and torture notices a broken one',
    onlyIfNamed: true,
    tools: ['gcc', 'ip', 'iptables'],
    steps: ['soak', 'production', 'controls'].map((name) => script(`torture --profile ${name}`)),
  },
  coverage: {
    proves: 'the tests in one process, with V8 coverage: this is npm run coverage',
    onlyIfNamed: true,
    steps: [
      {
        ...tests('coverage', 3, inProcess('core', 'unit', 'thorough')),
        // Instrumented code runs several times slower.
        flags: ['--coverage', '--testTimeout=600000'],
      },
    ],
  },
};

/** The suites of a whole run. */
export const USUAL = Object.keys(SUITES).filter((name) => !SUITES[name].onlyIfNamed);
