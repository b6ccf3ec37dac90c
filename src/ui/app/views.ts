/** The views of the web UI. Each is loaded when it is first opened. */
import { STUDY_VIEWS } from './study-views.ts';
import type { View } from './view.ts';

export const VIEWS: readonly View[] = [
  {
    name: 'keys',
    group: 'data',
    label: { en: 'Keys', 'zh-CN': '键' },
    load: async () => (await import('../keys/keys.tsx')).Keys,
  },
  {
    name: 'locks',
    group: 'data',
    label: { en: 'Locks', 'zh-CN': '锁' },
    load: async () => (await import('../locks/locks.tsx')).Locks,
  },
  {
    name: 'cluster',
    group: 'cluster',
    label: { en: 'Overview', 'zh-CN': '概览' },
    load: async () => (await import('../overview/overview.tsx')).Overview,
  },
  {
    name: 'members',
    group: 'cluster',
    label: { en: 'Members', 'zh-CN': '成员' },
    load: async () => (await import('../members/members.tsx')).Members,
  },
  {
    name: 'log',
    group: 'cluster',
    label: { en: 'Log', 'zh-CN': '日志' },
    load: async () => (await import('../log/log.tsx')).Log,
  },
  {
    name: 'backup',
    group: 'cluster',
    label: { en: 'Backup', 'zh-CN': '备份' },
    load: async () => (await import('../backup/backup.tsx')).Backup,
  },
  {
    name: 'tokens',
    group: 'access',
    label: { en: 'Tokens', 'zh-CN': '令牌' },
    load: async () => (await import('../tokens/tokens.tsx')).Tokens,
  },
  {
    name: 'quotas',
    group: 'access',
    label: { en: 'Quotas', 'zh-CN': '配额' },
    load: async () => (await import('../quotas/quotas.tsx')).Quotas,
  },
  {
    name: 'load',
    group: 'access',
    label: { en: 'Load', 'zh-CN': '负载' },
    load: async () => (await import('../load/load.tsx')).Load,
  },
  ...STUDY_VIEWS,
];
