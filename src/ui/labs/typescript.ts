/** Exports only the TypeScript grammar, to keep completion and snippets out of the bundle. */
import { typescriptLanguage } from '@codemirror/lang-javascript';
import type { Extension } from '@codemirror/state';

export const TYPESCRIPT: Extension = typescriptLanguage;
