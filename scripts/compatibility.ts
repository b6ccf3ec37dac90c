/** `npm run compatibility`: etcd's own clients run on Synod, and a real etcd answers beside it. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keepDebuggerClosed } from '../src/process/debugger-signal.ts';
import {
  oneOf,
  readCommandLine,
  refuseUnused,
  UsageError,
  wholeNumber,
} from '../src/dev/command-line.ts';
import { Checks } from '../test/harness/compatibility/checks.ts';
import { ETCDCTL } from '../test/harness/compatibility/etcdctl.ts';
import { ANSWERS } from '../test/harness/compatibility/answers/answers.ts';
import { KUBERNETES } from '../test/harness/compatibility/kubernetes.ts';
import { MOVE } from '../test/harness/compatibility/move.ts';
import { PATRONI } from '../test/harness/compatibility/patroni.ts';
import { Sandbox, type SandboxOptions } from '../test/harness/compatibility/sandbox.ts';
import { TRAEFIK } from '../test/harness/compatibility/traefik.ts';
import { reportEarlyEnd } from '../src/dev/early-end.ts';

keepDebuggerClosed();
reportEarlyEnd();

const NAMES = ['etcdctl', 'answers', 'patroni', 'move', 'traefik', 'kubernetes'] as const;
const PARTS = {
  etcdctl: ETCDCTL,
  answers: ANSWERS,
  patroni: PATRONI,
  move: MOVE,
  traefik: TRAEFIK,
  kubernetes: KUBERNETES,
} as const;

const HELP = `usage: npm run compatibility -- [PART...] [OPTIONS]

Runs clients of etcd against three replicas with the etcd port. A part is skipped
if its programs are not in PATH. Without a PART, all of them run.

  etcdctl      its commands, also with a user
  answers      JSON requests to Synod and to etcd; the answers are compared
  patroni      three PostgreSQL servers; Synod's leader is killed, then the primary
  move         Patroni moves from etcd to Synod, and back
  traefik      routes from the etcd provider
  kubernetes   kube-apiserver

  --seed N       of the random requests (default 1)
  --requests N   how many random requests (default 2000)
  -h, --help

Exit status: 0 if no check failed, 1 if one did, 2 for wrong usage.`;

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
  const { given, positionals, values } = readCommandLine({
    allowPositionals: true,
    options: {
      seed: { type: 'string', default: '1' },
      requests: { type: 'string', default: '2000' },
      help: { type: 'boolean', short: 'h' },
    },
  });
  if (values.help === true) {
    console.log(HELP);
    return 0;
  }
  const asked = positionals.map((text) => oneOf('PART', text, NAMES));
  if (asked.length > 0 && !asked.includes('answers')) {
    refuseUnused(given, () => true, 'without the part answers');
  }
  const seed = wholeNumber('--seed', values.seed);
  const requests = wholeNumber('--requests', values.requests);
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

try {
  process.exitCode = await run();
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(`compatibility: ${error.message} (see --help)`);
  process.exitCode = 2;
}
