/** `npm run compatibility`: etcd's own clients run on Synod, and a real etcd answers beside it. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument, Option } from 'commander';
import { wholeNumber } from '../src/process/command-line/option-values.ts';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { Checks } from '../test/harness/compatibility/checks.ts';
import { CREDENTIALS } from '../test/harness/compatibility/credentials.ts';
import { ETCD_TOOLS } from '../test/harness/compatibility/etcd-tools.ts';
import { ETCDCTL } from '../test/harness/compatibility/etcdctl.ts';
import { ANSWERS } from '../test/harness/compatibility/answers/answers.ts';
import { KUBERNETES } from '../test/harness/compatibility/kubernetes/control-plane.ts';
import { PODS, STORIES } from '../test/harness/compatibility/kubernetes/pods.ts';
import { STORAGE_TESTS } from '../test/harness/compatibility/kubernetes/storage-tests.ts';
import { MOVE } from '../test/harness/compatibility/move.ts';
import { NGHTTP } from '../test/harness/compatibility/nghttp.ts';
import { PATRONI } from '../test/harness/compatibility/patroni.ts';
import { HAPROXY, NGINX } from '../test/harness/compatibility/proxies.ts';
import { PYTHON } from '../test/harness/compatibility/python.ts';
import { Sandbox, type SandboxOptions } from '../test/harness/compatibility/sandbox.ts';
import { TRAEFIK } from '../test/harness/compatibility/traefik.ts';
import { addFetchedTools } from '../test/harness/processes/fetched-tools.ts';

const NAMES = [
  'etcdctl',
  'tools',
  'nghttp',
  'python',
  'credentials',
  'haproxy',
  'nginx',
  'answers',
  'patroni',
  'move',
  'traefik',
  'storage',
  'kubernetes',
  'pods',
] as const;
const PARTS = {
  etcdctl: ETCDCTL,
  tools: ETCD_TOOLS,
  nghttp: NGHTTP,
  python: PYTHON,
  credentials: CREDENTIALS,
  haproxy: HAPROXY,
  nginx: NGINX,
  answers: ANSWERS,
  patroni: PATRONI,
  move: MOVE,
  traefik: TRAEFIK,
  storage: STORAGE_TESTS,
  kubernetes: KUBERNETES,
  pods: PODS,
} as const;

const EPILOGUE = `Parts:
  etcdctl      its commands, also with a user
  tools        users and roles, snapshots, probes and metrics, beside etcd
  nghttp       nghttp and h2load, without TLS and with it
  python       Python's etcd3 on grpcio
  credentials  passwords and certificates, with etcdctl and Python
  haproxy      etcdctl through HAProxy
  nginx        etcdctl through nginx
  answers      JSON requests to Synod and to etcd; the answers are compared
  patroni      three PostgreSQL servers; Synod's leader is killed, then the primary
  move         Patroni moves from etcd to Synod, and back
  traefik      routes from the etcd provider
  storage      Kubernetes' own tests of its storage layer
  kubernetes   a control plane on Synod, and the same on etcd
  pods         the Helm chart and the manifest on a kubelet; needs root and --image

Exit status: 0 if no check failed, 1 if one did, 2 for wrong usage.`;

const command = scriptCommand(
  'npm run compatibility --',
  'Runs clients of etcd against three replicas with the etcd port. A part is skipped if its programs ' +
    'are neither in PATH nor in the cache. Without a part, all of them run, but pods only with --image.',
  EPILOGUE,
)
  .addArgument(new Argument('[part...]').choices(NAMES))
  .option(
    '--jobs <N>',
    'parts to run at a time; more than one disturbs the figures',
    wholeNumber(),
    1,
  )
  .option('--seed <N>', 'of the random requests', wholeNumber(), 1)
  .option('--requests <N>', 'how many random requests', wholeNumber(), 2000)
  .option('--image <file>', 'for the part pods: what "docker save" wrote of the image')
  .option('--released-image <file>', 'the same of version 0.6.0')
  .addOption(
    new Option('--story <name>', 'run only this one of pods').choices(Object.keys(STORIES)),
  );

async function runPart(name: (typeof NAMES)[number], options: SandboxOptions): Promise<void> {
  const { checks } = options;
  const missing = PARTS[name].missing(options);
  if (missing.length > 0) return checks.skip(name, `not installed: ${missing.join(', ')}`);
  const sandbox = new Sandbox({ ...options, directory: join(options.directory, name) });
  mkdirSync(sandbox.directory);
  try {
    await PARTS[name].run(sandbox);
  } catch (error) {
    checks.fail(name, error);
  } finally {
    await sandbox.close();
  }
}

async function run(): Promise<number> {
  const options = parseCommandLine(command, process.argv.slice(2)).opts<
    Omit<SandboxOptions, 'checks' | 'directory'> & { jobs: number }
  >();
  const asked = command.args;
  for (const [part, names] of [
    ['answers', ['seed', 'requests']],
    ['pods', ['image', 'releasedImage', 'story']],
  ] as const) {
    if (asked.length === 0 || asked.includes(part)) continue;
    command.refuseUnused((name) => names.some((one) => one === name), `without the part ${part}`);
  }
  addFetchedTools(process.env);
  const checks = new Checks(console.log);
  const directory = mkdtempSync(join(tmpdir(), 'synod-compatibility-'));
  const usual = NAMES.filter((one) => one !== 'pods' || options.image !== undefined);
  const waiting = asked.length === 0 ? usual : NAMES.filter((one) => asked.includes(one));
  // The long parts are at the end of the list. They start first, so that all jobs end together.
  if (options.jobs > 1) waiting.reverse();
  const work = async (): Promise<void> => {
    for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
      const startMs = performance.now();
      await runPart(name, { ...options, checks, directory });
      checks.note(`${name} took ${Math.round((performance.now() - startMs) / 1000)} s`);
    }
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  if (checks.hasFailed) console.log(`The logs are in ${directory}`);
  else rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  console.log(checks.summary());
  return checks.hasFailed ? 1 : 0;
}

await runProgram('compatibility', run, { showsBugs: true });
