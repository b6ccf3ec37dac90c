/** The resident memory of the leaders, at several points in the life of their clusters. */
import { table } from './markdown.ts';
import { type Contestant, fillStore } from './rounds.ts';
import { leaderMiB, type System } from './system.ts';

const REWRITES = 3;
const LABELS = {
  default: 'loaded, with the default history',
  rewritten: `the same, after ${REWRITES} more puts of each key`,
  loaded: 'loaded',
  'after the rounds': 'after peak throughput',
} as const;

export interface Memory {
  readonly system: System['name'];
  readonly when: keyof typeof LABELS;
  readonly leaderMiB: number;
}

export function memoryOf(
  contestants: readonly Contestant[],
  when: Memory['when'],
): Promise<readonly Memory[]> {
  return Promise.all(
    contestants.map(async ({ system }) => {
      return { system: system.name, when, leaderMiB: await leaderMiB(system) };
    }),
  );
}

/** Takes loaded clusters with the default settings, whose history keeps all of these writes. */
export async function measureMemory(contestants: readonly Contestant[]): Promise<Memory[]> {
  const loaded = await memoryOf(contestants, 'default');
  for (let round = 0; round < REWRITES; round += 1) {
    for (const contestant of contestants) await fillStore(contestant);
  }
  return [...loaded, ...(await memoryOf(contestants, 'rewritten'))];
}

export function memoryTable(memory: readonly Memory[]): string {
  const rows = Object.entries(LABELS).flatMap(([when, label]) => {
    const of = (system: Memory['system']): number =>
      memory.find((one) => one.when === when && one.system === system)?.leaderMiB ?? Number.NaN;
    const [synod, etcd] = [of('synod'), of('etcd')];
    if (Number.isNaN(synod) && Number.isNaN(etcd)) return [];
    const sizes = [synod, etcd].map((mib) => `${mib.toFixed(0)} MiB`);
    return [[label, ...sizes, `${(synod / etcd).toFixed(2)}x`]];
  });
  return table(["leader's resident memory", 'Synod', 'etcd', 'ratio'], rows);
}
