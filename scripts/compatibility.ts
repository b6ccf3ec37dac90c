/** `npm run compatibility`: etcd's own clients run on Synod, and a real etcd answers beside it. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument } from 'commander';
import { wholeNumber } from '../src/process/command-line/option-values.ts';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { Checks } from '../test/harness/compatibility/checks.ts';
import { ETCDCTL } from '../test/harness/compatibility/etcdctl.ts';
import { ANSWERS } from '../test/harness/compatibility/answers/answers.ts';
import { KUBERNETES } from '../test/harness/compatibility/kubernetes.ts';
import { MOVE } from '../test/harness/compatibility/move.ts';
import { NGHTTP } from '../test/harness/compatibility/nghttp.ts';
import { PATRONI } from '../test/harness/compatibility/patroni.ts';
import { HAPROXY, NGINX } from '../test/harness/compatibility/proxies.ts';
import { PYTHON } from '../test/harness/compatibility/python.ts';
import { Sandbox, type SandboxOptions } from '../test/harness/compatibility/sandbox.ts';
import { TRAEFIK } from '../test/harness/compatibility/traefik.ts';

const NAMES = [
  'etcdctl',
  'nghttp',
  'python',
  'haproxy',
  'nginx',
  'answers',
  'patroni',
  'move',
  'traefik',
  'kubernetes',
] as const;
const PARTS = {
  etcdctl: ETCDCTL,
  nghttp: NGHTTP,
  python: PYTHON,
  haproxy: HAPROXY,
  nginx: NGINX,
  answers: ANSWERS,
  patroni: PATRONI,
  move: MOVE,
  traefik: TRAEFIK,
  kubernetes: KUBERNETES,
} as const;

const EPILOGUE = `Parts:
  etcdctl      its commands, also with a user
  nghttp       nghttp and h2load, without TLS and with it
  python       Python's etcd3 on grpcio
  haproxy      etcdctl through HAProxy
  nginx        etcdctl through nginx
  answers      JSON requests to Synod and to etcd; the answers are compared
  patroni      three PostgreSQL servers; Synod's leader is killed, then the primary
  move         Patroni moves from etcd to Synod, and back
  traefik      routes from the etcd provider
  kubernetes   kube-apiserver

Exit status: 0 if no check failed, 1 if one did, 2 for wrong usage.`;

const command = scriptCommand(
  'npm run compatibility --',
  'Runs clients of etcd against three replicas with the etcd port. A part is skipped if its programs ' +
    'are not in PATH. Without a part, all of them run.',
  EPILOGUE,
)
  .addArgument(new Argument('[part...]').choices(NAMES))
  .option('--seed <N>', 'of the random requests', wholeNumber(), 1)
  .option('--requests <N>', 'how many random requests', wholeNumber(), 2000);

async function runPart(name: (typeof NAMES)[number], options: SandboxOptions): Promise<void> {
  const { checks } = options;
  const missing = PARTS[name].missing();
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
  const { requests, seed } = parseCommandLine(command, process.argv.slice(2)).opts<
    Record<'seed' | 'requests', number>
  >();
  const asked = command.args;
  if (asked.length > 0 && !asked.includes('answers')) {
    command.refuseUnused(() => true, 'without the part answers');
  }
  const checks = new Checks(console.log);
  const directory = mkdtempSync(join(tmpdir(), 'synod-compatibility-'));
  for (const name of NAMES.filter((one) => asked.length === 0 || asked.includes(one))) {
    await runPart(name, { checks, directory, seed, requests });
  }
  if (checks.hasFailed) console.log(`The logs are in ${directory}`);
  else rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  console.log(checks.summary());
  return checks.hasFailed ? 1 : 0;
}

await runProgram('compatibility', run, { showsBugs: true });
