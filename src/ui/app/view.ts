import type { ComponentType } from 'preact';

/** The groups of the menu, by who needs their views. */
export const GROUPS = ['data', 'cluster', 'access', 'learning'] as const;

/** One entry of the web UI's menu. */
export interface View {
  /** The first path segment of the view's route. */
  readonly name: string;
  readonly group: (typeof GROUPS)[number];
  readonly label: { readonly en: string; readonly 'zh-CN': string };
  readonly load: () => Promise<ComponentType>;
}
