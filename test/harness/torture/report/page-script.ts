/**
 * Joins the compiled modules of `page/` into a single script. Each module gets a scope of its own,
 * after the modules that it imports, and makes its exports visible to all. So two modules must not
 * export the same name. The browser test would fail then, because the script could not start.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const ENTRY = 'main';
/** The path from test/harness/torture/report to the compiled modules. */
const BUILT_FROM_SOURCE = '../../../../dist/test/harness/torture/report/page';

export function pageScript(): string {
  const folder = pageFolder();
  return joinModules(ENTRY, (name) => {
    const file = path.join(folder, `${name}.js`);
    if (!existsSync(file)) throw new Error(`${file} does not exist; run npm run build`);
    return readFileSync(file, 'utf8');
  });
}

/** Next to this file if it is compiled. Tests run the sources, and use the last build. */
function pageFolder(): string {
  const here = fileURLToPath(import.meta.url);
  const folder = here.endsWith('.ts') ? BUILT_FROM_SOURCE : 'page';
  return path.join(path.dirname(here), folder);
}

const IMPORT = /^import \{[^{}]*\} from '\.\/([a-z0-9-]+)\.js';\n/gm;
const EXPORT = /^export (?=(?:async )?(?:function|class|const) (\w+))/gm;

export function joinModules(entry: string, read: (name: string) => string): string {
  const joined = new Map<string, string>();
  const add = (name: string): void => {
    if (joined.has(name)) return;
    joined.set(name, '');
    const text = read(name);
    for (const [, imported = ''] of text.matchAll(IMPORT)) add(imported);
    // Move the module to the end, after those that it imports.
    joined.delete(name);
    joined.set(name, scoped(name, text));
  };
  add(entry);
  return [...joined.values()].join('\n');
}

function scoped(name: string, text: string): string {
  const exported = [...text.matchAll(EXPORT)].map(([, own = '']) => own);
  const own = ownText(name, text).trim();
  if (exported.length === 0) return `// ${name}\nawait (async () => {\n${own}\n})();\n`;
  const names = exported.join(', ');
  return `// ${name}\nconst { ${names} } = (() => {\n${own}\nreturn { ${names} };\n})();\n`;
}

function ownText(name: string, text: string): string {
  const own = text
    .replaceAll(IMPORT, '')
    .replaceAll(EXPORT, '')
    .replaceAll(/^export \{\};\n/gm, '')
    .replaceAll(/^\/\/# sourceMappingURL=.*$/gm, '');
  const left = /^(?:import|export)\b.*$/m.exec(own);
  if (left !== null)
    throw new Error(`page/${name}: this import or export cannot be joined: ${left[0]}`);
  // An HTML parser would end the script element here.
  if (/<\/script|<!--/i.test(own)) throw new Error(`page/${name}: ends the script element`);
  return own;
}
