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
  core: [
    ...'paxos kv storage transport repair replica host failover'.split(' '),
    ...'monitoring api http etcd client cli'.split(' '),
  ],
  processes: ['processes', 'commands'],
  cluster: ['cluster'],
  browser: ['browser'],
  release: ['upgrade', 'package'],
  search: ['search'],
  torture: ['torture', 'capacity'],
  compatibility: ['compatibility'],
  docker: ['docker'],
  'set-up': ['setup'],
};

/** A subfolder `heavy` keeps tests out of `npm test` that are slow, or need more than Node. */
export function suiteOf(file) {
  const [, folder, inner] = file.split('/');
  const suite = Object.keys(FOLDERS).find((name) => FOLDERS[name].includes(folder));
  return inner === 'heavy' ? 'unit' : (suite ?? 'unit');
}

export const TEST_FILES = readdirSync(new URL('../../test', import.meta.url), { recursive: true })
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => `test/${name}`);

/** `workers` files run at a time. Three suit two cores where tests often wait. */
function tests(name, workers, isWanted = (file) => suiteOf(file) === name) {
  return { name: `tests of ${name}`, workers, files: TEST_FILES.filter(isWanted) };
}

const folder = (name, workers) => tests(name, workers, (file) => file.startsWith(`${name}/`));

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
    proves: 'replication, both ports, the client and the CLI work: this is npm test',
    steps: [tests('core', 3)],
  },
  unit: {
    proves: 'all other parts and the test tools work, each in one process',
    tools: ['age', 'curl', 'etcd', 'gcc', 'helm', 'promtool', 'rclone', 'systemd-analyze'],
    steps: [tests('unit', 3)],
  },
  processes: {
    proves: 'the built server, the CLI and the examples work as the manual says',
    tools: ['age', 'curl', 'etcd', 'gcc', 'go', 'promtool', 'rclone', 'setfacl', 'strace', 'tini'],
    steps: [tests('processes', 3)],
  },
  cluster: {
    proves: 'real clusters survive crashes, bad disks, full memory and slow links',
    tools: ['chromium', 'etcd', 'gcc', 'prometheus', 'promtool', 'strace'],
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
  search: {
    proves: 'the simulator, the explorer, models and the fuzzer find only the planted bugs',
    background: [
      ...['mutants --quick', 'explore', 'fuzz --seeds 10000'].map(script),
      tests('test/search', 2, (file) => /^test\/search\/(?!commands\/)/.test(file)),
    ],
    steps: [folder('test/search/commands', 2)],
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
  smoke: {
    proves: 'one view of the web UI works, and so does the upgrade from the last release',
    onlyIfNamed: true,
    tools: ['chromium'],
    steps: [
      {
        name: 'tests of smoke',
        workers: 1,
        files: ['test/browser/keys.test.ts', 'test/upgrade/last-release.test.ts'],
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
    proves: 'core and unit, with V8 coverage in runs/coverage: this is npm run coverage',
    onlyIfNamed: true,
    steps: [
      {
        ...tests('coverage', 3, (file) => ['core', 'unit'].includes(suiteOf(file))),
        // Instrumented code runs several times slower.
        flags: ['--coverage', '--testTimeout=600000'],
      },
    ],
  },
};

/** The suites of a whole run. */
export const USUAL = Object.keys(SUITES).filter((name) => !SUITES[name].onlyIfNamed);
