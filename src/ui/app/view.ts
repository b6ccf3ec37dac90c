import type { ComponentType } from 'preact';

/** One entry of the web UI's menu. */
export interface View {
  /** The first path segment of the view's route. */
  readonly name: string;
  readonly label: { readonly en: string; readonly 'zh-CN': string };
  readonly load: () => Promise<ComponentType>;
}
