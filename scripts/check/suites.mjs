/** The suites of `npm run test:all`, in the order in which they run. */
import { createRequire } from 'node:module';

const { version } = createRequire(import.meta.url)('../../package.json');

/**
 * @typedef {object} Suite
 * @property {string} proves
 * @property {readonly import('./steps.mjs').Step[]} steps
 * @property {readonly import('./steps.mjs').Step[]} [background] Steps that only need CPU. They
 *   start with the set-up, at the lowest priority, and use the time in which clusters wait.
 * @property {readonly string[]} [tools] Names that scripts/fetch-tools knows.
 * @property {readonly string[]} [setup] Files of test/setup, which build what the steps share.
 * @property {boolean} [onlyIfNamed]
 */

/** Projects of vitest.config.ts. A test in them can move to a slower suite by that suite's tag. */
const CORE = ['house', 'core', 'simulation', 'failover'];
const UNIT = ['heavy', 'isolated', 'unit', 'http'];
const PROCESSES = ['processes'];
const TAGS = ['search', 'commands', 'cluster', 'torture', 'upgrade', 'package'];

const CHECKS = [
  { name: 'types', command: ['tsc', '--noEmit'] },
  {
    name: 'types of the report',
    command: ['tsc', '--noEmit', '-p', 'test/harness/torture/report/page'],
  },
  { name: 'types of the web UI', command: ['tsc', '--noEmit', '-p', 'src/ui'] },
  { name: 'lint', command: ['oxlint', '--type-aware', '--quiet'] },
  { name: 'format', command: ['oxfmt', '--check'] },
].map((check) => ({ isQuiet: true, ...check }));

const untagged = (projects) => ({ name: 'tests', projects, withoutTags: TAGS });
const tagged = (tag) => ({ name: `tag ${tag}`, projects: [...CORE, ...UNIT, ...PROCESSES], tag });
const folder = (name) => ({ name: `test/${name}`, projects: [name] });

function script(line) {
  const [name, ...args] = line.split(' ');
  return { name: line, command: ['npm', 'run', '--silent', name, '--', ...args] };
}

/** @type {Readonly<Record<string, Suite>>} */
export const SUITES = {
  core: {
    proves: 'types, lint and format are clean, and replication works: this is npm test',
    // Many tests wait for timers and sockets. The checks use the CPU in the meantime.
    steps: [{ beside: CHECKS, ...untagged(CORE) }],
  },
  unit: {
    proves: 'the ports, the client, the CLI and the test tools work, each in one process',
    tools: ['age', 'etcd', 'gcc', 'helm', 'promtool', 'rclone', 'systemd-analyze'],
    steps: [untagged(UNIT)],
  },
  processes: {
    proves: 'each feature works in the built server, as the manual says',
    tools: ['age', 'curl', 'etcd', 'gcc', 'promtool', 'rclone', 'strace'],
    steps: [untagged(PROCESSES)],
  },
  upgrade: {
    proves: 'a cluster of each earlier release upgrades under load',
    setup: ['upgrade'],
    steps: [folder('upgrade'), tagged('upgrade')],
  },
  package: {
    proves: 'the files of a release install and run, as the guides say',
    tools: ['age', 'bun', 'curl', 'debootstrap', 'deno', 'ip', 'rclone'],
    setup: ['package'],
    steps: [folder('package'), tagged('package')],
  },
  cluster: {
    proves: 'real clusters survive crashes, bad disks, full memory and slow links',
    tools: ['chromium', 'etcd', 'gcc', 'promtool', 'strace'],
    steps: [folder('cluster'), tagged('cluster')],
  },
  commands: {
    proves: 'the CLI, the scripts and the examples work in a shell',
    tools: ['curl', 'gcc', 'go'],
    steps: [folder('commands'), tagged('commands')],
  },
  browser: {
    proves: 'the web UI, the course and the client work in Chromium',
    tools: ['chromium'],
    setup: ['upgrade'],
    steps: [folder('browser')],
  },
  search: {
    proves: 'the simulator, the explorer, models and the fuzzer find only the planted bugs',
    background: [
      ...['explore', 'fuzz --seeds 10000', 'mutants --quick'].map(script),
      tagged('search'),
    ],
    steps: [folder('search')],
  },
  // The background steps have ended here. Even at their priority, they would disturb what follows.
  capacity: {
    proves: 'a cluster stays calm with a million keys, and within a memory limit',
    setup: ['upgrade'],
    steps: [folder('capacity')],
  },
  torture: {
    proves: 'clients see a linearizable store under random faults',
    tools: ['gcc', 'ip'],
    steps: [
      folder('torture'),
      tagged('torture'),
      script('torture --profile quick'),
      script('torture --profile production'),
    ],
  },
  compatibility: {
    proves: "etcd's clients and Kubernetes work, and data arrives from etcd and Consul",
    tools: [
      'bun',
      'consul',
      'deno',
      'etcd',
      'go',
      'haproxy',
      'kubernetes',
      'kubernetes-source',
      'nghttp',
      'nginx',
      'patroni',
      'promtool',
      'python-etcd3',
      'traefik',
    ],
    steps: [folder('compatibility'), script('compatibility')],
  },
  smoke: {
    proves: 'one view of the web UI works, and so does the upgrade from the last release',
    onlyIfNamed: true,
    tools: ['chromium'],
    steps: [
      { files: ['test/browser/keys.test.ts'], ...folder('browser') },
      { files: ['test/upgrade/last-release.test.ts'], ...folder('upgrade') },
    ],
  },
  docker: {
    proves: 'the image and docker-compose.yml work on a Docker engine',
    onlyIfNamed: true,
    steps: [folder('docker')],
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
    proves: 'a cluster survives an hour of all faults, and torture notices a broken one',
    onlyIfNamed: true,
    tools: ['gcc', 'ip', 'iptables'],
    steps: [script('torture --profile soak'), script('torture --profile controls')],
  },
};

const IN_PROCESS = ['house', 'core', ...UNIT];

/** @type {Suite} */
export const CHECK = {
  proves: 'types, lint, format, and the unit tests',
  steps: [{ beside: CHECKS, ...untagged(IN_PROCESS) }],
};

/** @type {Suite} */
export const COVERAGE = {
  proves: 'the in-process tests; writes runs/coverage/index.html',
  // Instrumented code runs several times slower.
  steps: [
    { flags: ['--coverage', '--testTimeout=600000'], ...untagged([...IN_PROCESS, 'simulation']) },
  ],
};
