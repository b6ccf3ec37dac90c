/** The views that need no cluster, and therefore also work in the offline HTML file. */
import type { View } from './view.ts';

export const STUDY_VIEWS: readonly View[] = [
  {
    name: 'learn',
    group: 'learning',
    label: { en: 'Learn Paxos', 'zh-CN': '学习 Paxos' },
    load: async () => (await import('../course/course.tsx')).Course,
  },
  {
    name: 'labs',
    group: 'learning',
    label: { en: 'Labs', 'zh-CN': '实验' },
    load: async () => (await import('../labs/labs.tsx')).Labs,
  },
  {
    name: 'runs',
    group: 'learning',
    label: { en: 'Runs', 'zh-CN': '运行记录' },
    load: async () => (await import('../runs/runs.tsx')).Runs,
  },
];
