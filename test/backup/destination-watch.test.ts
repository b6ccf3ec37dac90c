import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { BackupError } from '../../src/backup/backup-error.ts';
import { destinationName } from '../../src/backup/destination-name.ts';
import { whileWatched } from '../../src/backup/destination-watch.ts';
import { destinationProblem } from '../../src/kv/last-backup.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers().unstubAllEnvs());

const sleep = (ms: number, signal?: AbortSignal) =>
  new Promise<void>((resolve) => {
    if (signal?.aborted) resolve();
    setTimeout(resolve, ms);
    signal?.addEventListener('abort', () => resolve());
  });

function start(isArchive: boolean, work: () => Promise<void>) {
  const cluster = { clusterId: 'first', backupDestinations: [] as { name: string }[] };
  const client = {
    cluster: { status: async () => cluster },
    maintenance: {
      expectBackups: async (name: string) => ({
        revision: cluster.backupDestinations.push({ name }),
      }),
      retireDestination: () => expect.unreachable(),
    },
  };
  const surroundings = { client, machine: { sleep }, reporter: { note: () => undefined } };
  const ended = whileWatched({ name: 'far', everyMs: 1000, isArchive, ...surroundings }, work);
  return { cluster, ended };
}

test.for([
  { kind: 'an archive', isArchive: true, afterRestore: 0 },
  { kind: 'a schedule', isArchive: false, afterRestore: 1 },
])('$kind that hangs is announced once', async ({ afterRestore, isArchive }) => {
  const { cluster } = start(isArchive, () => new Promise(() => {}));
  const announced = async () => {
    await vi.advanceTimersByTimeAsync(100_000);
    return cluster.backupDestinations.length;
  };
  expect(await announced()).toBe(1);
  Object.assign(cluster, { clusterId: 'restored', backupDestinations: [] });
  expect(await announced()).toBe(afterRestore);
});

test.for([
  ['other-recipients', 1],
  ['other-cluster', 0],
] as const)(
  'an archive that fails at once (%s) is announced %i times',
  async ([problem, count]) => {
    const { cluster, ended } = start(true, () => Promise.reject(new BackupError(problem, 'why')));
    await expect(ended).rejects.toThrow('why');
    expect(cluster.backupDestinations).toHaveLength(count);
  },
);

test('names tell destinations apart, are always valid, and have no credentials', () => {
  vi.stubEnv('AWS_ENDPOINT_URL', 'https://user:secret@minio.test:9000/?token=secret');
  expect(destinationName('S3://b//prod/', 'backups')).toBe('s3://b/prod/ at minio.test:9000');
  expect(destinationName('./x/../y/', 'archive')).toBe(destinationName('y', 'archive'));
  const places = [
    's3://b',
    's3://b/a@b?',
    '/a\n',
    `/a/${'😀'.repeat(99)}`,
    `/b/${'😀'.repeat(99)}`,
  ];
  const names = places.flatMap((place) =>
    (['archive', 'backups'] as const).map((kind) => destinationName(place, kind)),
  );
  expect(new Set(names).size).toBe(10);
  expect(names.filter(destinationProblem)).toEqual([]);
  for (const name of ['', 'sftp://me:secret@host/', 'https://host/a?sig=1'])
    expect(destinationProblem(name)).toBeDefined();
});
