/** The chapters of the lesson, in order. A test keeps the first part within its ten minutes. */
export const PARTS = [
  { name: 'idea', chapters: ['consensus', 'faults', 'roles', 'phases', 'why'] },
  { name: 'database', chapters: ['broken', 'livelock', 'log', 'machine', 'reads', 'clients'] },
  { name: 'server', chapters: ['disks', 'members'] },
  { name: 'further', chapters: ['relatives', 'scenarios', 'papers', 'labs'] },
] as const;
