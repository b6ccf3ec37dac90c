/**
 * What `backup --follow` costs a cluster at its peak put rate, and how fast an archive restores. The
 * archive is encrypted, on the same disk, and fed by the leader while 64 clients put. For the rate
 * without it, its process is stopped with SIGSTOP, in alternating runs. A restore is timed as a whole
 * command, and replays the whole log. Memory is the peak resident size.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';

import { openArchive } from '../../src/backup/archive-manifest.ts';
import { FolderStore } from '../../src/backup/stores/folder-store.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { residentMiB } from '../../test/harness/processes/process-usage.ts';
import { median } from './latency.ts';
import { applyLoad, fill } from './load.ts';
import { table } from './markdown.ts';
import type { Data } from './requests.ts';
import { comeToRest } from './rounds.ts';
import type { SynodSystem } from './synod.ts';

interface ArchivePlan extends Data {
  readonly rounds: number;
  readonly seconds: number;
}

interface Length {
  readonly puts: number;
  readonly writtenS: number;
  readonly restoredS: number;
  readonly lagS: number;
  readonly followMiB: number;
  readonly restoreMiB: number;
}

export interface ArchiveCost {
  /** The put rate with the archive over that without, for each round. */
  readonly ratios: readonly number[];
  readonly lengths: readonly Length[];
}

const CLI = 'dist/cli/synod.cjs';
/** The short archive, which is long enough for both processes to reach their working size. */
const SHORT_S = 15;
const SAMPLE_MS = 100;

export async function measureArchive(
  synod: SynodSystem,
  directory: string,
  plan: ArchivePlan,
): Promise<ArchiveCost> {
  const leader = await synod.cluster.leader();
  const [folder, keyFile, dataDir] = [
    join(directory, 'archive'),
    join(directory, 'key'),
    join(directory, 'restored'),
  ];
  const key = await generateIdentity();
  writeFileSync(keyFile, key);
  const load = async (seconds: number) => {
    const result = await applyLoad({
      ...plan,
      url: leader.clientUrl,
      api: 'v1',
      operation: 'put',
      clients: 64,
      seconds,
    });
    if (result.failures > 0) throw new Error(`${result.failures} puts failed`);
    return result;
  };
  await fill(leader.etcdUrl, plan);
  await load(plan.seconds);
  const follower = run(
    'backup',
    '--follow',
    folder,
    '--encrypt-to',
    await identityToRecipient(key),
    '--endpoints',
    leader.clientUrl,
  );
  try {
    const limit = { what: 'the archive', limitMs: 60_000 };
    const archive = await waitFor(() => openArchive(new FolderStore(folder)), limit);
    const archivedMs = async () => (await archive.latest())?.wallMs ?? 0;
    const catchUp = async (nowMs = Date.now()) => {
      await waitFor(
        async () =>
          ((await archive.bases()).length > 0 && (await archivedMs()) > nowMs) || undefined,
        limit,
      );
      await comeToRest(synod);
    };
    const lengths: Length[] = [];
    for (const writtenS of [SHORT_S, 10 * SHORT_S]) {
      await catchUp();
      const before = lengths.at(-1) ?? { puts: 0, writtenS: 0 };
      const writing = load(writtenS - before.writtenS);
      const [followMiB, lagMs] = await Promise.all([
        peakOf(() => memoryOf(follower), writing),
        peakOf(async () => Date.now() - (await archivedMs()), writing),
      ]);
      await catchUp();
      // A later base would spare the restore most of the log.
      for (const { name } of (await archive.bases()).slice(1)) await archive.store.remove(name);
      const restored = await timeRestore(
        folder,
        '--identity',
        keyFile,
        '--config',
        leader.plan.configFile,
        '--members',
        JSON.stringify([
          { id: leader.id, peerUrl: leader.plan.peerUrl, clientUrl: leader.clientUrl },
        ]),
        '--data-dir',
        dataDir,
      );
      rmSync(dataDir, { recursive: true });
      lengths.push({
        puts: before.puts + (await writing).requests,
        writtenS,
        followMiB,
        lagS: lagMs / 1_000,
        ...restored,
      });
    }
    const ratios: number[] = [];
    for (let round = 0; round < plan.rounds; round += 1) {
      let ratio = 1;
      for (const isFollowed of round % 2 === 0 ? [true, false] : [false, true]) {
        await catchUp();
        if (!isFollowed) follower.kill('SIGSTOP');
        const { perSecond } = await load(SHORT_S).finally(() => follower.kill('SIGCONT'));
        ratio *= isFollowed ? perSecond : 1 / perSecond;
      }
      ratios.push(ratio);
    }
    return { ratios, lengths };
  } finally {
    follower.kill('SIGKILL');
  }
}

function run(...words: readonly string[]): ChildProcess {
  return spawn(process.execPath, [CLI, ...words], { stdio: ['ignore', 'ignore', 'inherit'] });
}

function memoryOf({ pid = 0 }: ChildProcess): number {
  return residentMiB(pid) || 0;
}

async function timeRestore(...words: readonly string[]) {
  const startMs = performance.now();
  const restore = run('restore', ...words);
  const restoreMiB = await peakOf(() => memoryOf(restore), once(restore, 'exit'));
  if (restore.exitCode !== 0) throw new Error('the restore failed');
  return { restoreMiB, restoredS: (performance.now() - startMs) / 1_000 };
}

async function peakOf(
  read: () => number | Promise<number>,
  until: Promise<unknown>,
): Promise<number> {
  const samples: Promise<number>[] = [];
  const timer = setInterval(() => samples.push(Promise.resolve(read())), SAMPLE_MS);
  await until.finally(() => clearInterval(timer));
  return Math.max(...(await Promise.all(samples)));
}

export function archiveText({ lengths, ratios }: ArchiveCost): string {
  const rows = lengths.map((one) => [
    one.puts.toLocaleString('en-US'),
    `${one.writtenS} s`,
    ...[one.restoredS, one.lagS].map((seconds) => `${seconds.toFixed(1)} s`),
    ...[one.followMiB, one.restoreMiB].map((mib) => `${mib.toFixed(0)} MiB`),
  ]);
  const [rate, low, high] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map(
    (ratio) => (100 * ratio).toFixed(0),
  );
  const header = [
    'puts in the archive',
    'written in',
    'restored in',
    'longest lag',
    'memory of `--follow`',
    'memory of `restore`',
  ];
  return `${table(header, rows)}\n\nWith an archive, the peak put rate is ${rate} % of that without (${low} to ${high} %).`;
}
