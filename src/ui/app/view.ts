import type { ComponentType } from 'preact';

/** One entry of the web UI's menu. */
export interface View {
  /** The first part of its route. */
  readonly name: string;
  readonly label: { readonly en: string; readonly 'zh-CN': string };
  readonly load: () => Promise<ComponentType>;
}
