/**
 * Builds an import map for the modules embedded as text in the single-file course. They can then
 * import each other by name and load lazily, as they do when a replica serves them.
 */

/** Matches the `./` to strip from imports, since relative paths do not resolve from a blob URL. */
const RELATIVE = /(?<=["'`])\.\/(?=[\w-]+-[\w-]{8}\.js["'`])/g;

const imports: Record<string, string> = {};
for (const { dataset, text } of document.querySelectorAll<HTMLScriptElement>('script[data-file]')) {
  const module = new Blob([text.replaceAll(RELATIVE, '')], { type: 'text/javascript' });
  imports[dataset['file'] ?? ''] = URL.createObjectURL(module);
}
const map = document.createElement('script');
map.type = 'importmap';
map.text = JSON.stringify({ imports });
document.head.append(map);
// Remove the import map's script element, so that saved copies of the page omit its blob URLs,
// which expire with this tab. The import map itself stays in effect.
map.remove();
