/** Only the grammar. The whole package would bring completion and snippets into the bundle. */
import { typescriptLanguage } from '@codemirror/lang-javascript';
import type { Extension } from '@codemirror/state';

export const TYPESCRIPT: Extension = typescriptLanguage;
