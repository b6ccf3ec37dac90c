/**
 * The programs that the chart in config/helm runs in the image. They are not for use by hand.
 *
 *   check PLAN, after PLAN    the hooks before and after an install, an upgrade or a rollback
 *   apply PLAN                the Job that works between them
 *   volume RELEASE            the init container of a replica
 *   archive PATH [KEY...]     waits until the archiver can write, and then prints the cluster's id
 *   ca NAME TLS SECRET...     keeps copying the CA of the Secret TLS into the tokens' Secrets
 */
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../client/client.ts';
import { runProgram } from '../process/command-line/program-run.ts';
import { UsageError } from '../process/exit-status.ts';
import { runAfterHook } from './after-hook.ts';
import { ownApiServer } from './api-server.ts';
import { runApplyJob } from './apply-job.ts';
import { runBeforeHook } from './before-hook.ts';
import type { Hook } from './hook.ts';
import { ReleaseObjects } from './release-objects.ts';
import {
  configText,
  parsePlan,
  type Plan,
  podMember,
  type Release,
  releaseSchema,
} from './release.ts';
import { PodReplicas } from './replicas.ts';
import { copyCa, readCredentials } from './secrets.ts';
import { withServiceAccounts } from './service-accounts.ts';
import { checkSettings } from './settings-check.ts';
import { DONE, type Pace, repeat } from './steps.ts';
import { prepareVolume } from './volume-preparation.ts';
import { PodVolume } from './volume.ts';

const CONFIG_FILE = '/etc/synod/config/config.json';
const SERVING_FILE = '/etc/synod/pod/serving';
/** The readiness probe of the archiver looks for this file. */
const READY_FILE = '/tmp/ready';
const CA_CHECK_MS = 10_000;
const PATIENT: Pace = { say, sleep, isOverdue: () => false };

function say(line: string): void {
  process.stderr.write(`${line}\n`);
}

function hookOf(plan: Plan): Hook {
  checkSettings(withServiceAccounts(plan, process.env), tmpdir());
  const objects = new ReleaseObjects(ownApiServer(process.env), plan);
  return {
    plan,
    objects,
    pace: { say, sleep, isOverdue: () => process.uptime() > plan.timeoutSeconds },
    connect: async () =>
      new PodReplicas({
        count: plan.replicas,
        memberOf: (id) => podMember(plan, id),
        credentials: await readCredentials(objects, plan),
        log: say,
      }),
  };
}

async function preparePod(rendered: Release): Promise<void> {
  // They differ in a copy of the namespace.
  const release = { ...rendered, namespace: process.env['POD_NAMESPACE'] ?? rendered.namespace };
  const objects = new ReleaseObjects(ownApiServer(process.env), release);
  const { id, ...address } = podMember(release, Number(process.env['POD_INDEX']));
  const identity = process.env['IDENTITY_FILE'];
  const volume = new PodVolume({
    root: '/data',
    replicaId: id,
    address,
    identity,
    shortRevisions: process.env['SHORT_REVISIONS'] === 'true',
    oldRights: process.env['OLD_RIGHTS'] === 'true',
    servingFile: SERVING_FILE,
    say,
  });
  await repeat(PATIENT, () => prepareVolume(objects, volume, id));
  await repeat(PATIENT, async () => {
    const set = await objects.statefulSet();
    const complete = withServiceAccounts(release, process.env);
    writeFileSync(CONFIG_FILE, configText(complete, id, set?.replicas ?? id));
    return DONE;
  });
}

async function prepareArchiver(path: string, recipients: readonly string[]): Promise<void> {
  // Loaded on demand, to keep the start of every other program short.
  const { tryWriting } = await import('./archives.ts');
  const { encryptionTo } = await import('../backup/encryption.ts');
  await encryptionTo(recipients);
  await repeat(PATIENT, () => tryWriting(path).then(() => DONE));
  writeFileSync(READY_FILE, '');
  const client = connect();
  await repeat(PATIENT, async () => {
    const { clusterId } = await client.cluster.status();
    if (clusterId === null) return 'waiting for a cluster';
    process.stdout.write(`${clusterId}\n`);
    return DONE;
  });
  await client.close();
}

function keepCopyingCa(name: string, [tls = '', ...secrets]: readonly string[]): Promise<void> {
  const release = { name, namespace: process.env['POD_NAMESPACE'] ?? '', settings: {} };
  const objects = new ReleaseObjects(ownApiServer(process.env), release);
  const pace = { ...PATIENT, sleep: () => sleep(CA_CHECK_MS) };
  return repeat(pace, () => copyCa(objects, tls, secrets));
}

await runProgram('synod', () => {
  const [program, json = '', ...rest] = process.argv.slice(2);
  switch (program) {
    case 'check':
      return runBeforeHook(hookOf(parsePlan(json)));
    case 'apply':
      return runApplyJob(hookOf(parsePlan(json)));
    case 'after':
      return runAfterHook(hookOf(parsePlan(json)));
    case 'volume':
      return preparePod(releaseSchema.parse(JSON.parse(json)));
    case 'archive':
      return prepareArchiver(json, rest);
    case 'ca':
      return keepCopyingCa(json, rest);
    default:
      throw new UsageError(`this image has no program ${program}: use the chart of its version`);
  }
});
