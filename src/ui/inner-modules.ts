/**
 * The one-file course has its modules inside, as text. This lets them import each other by their
 * names, so that each runs only when it is needed, as in the web UI of a replica.
 */

/** Nothing can be relative to the URL of a blob. */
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
// It stays in effect. A copy of the document must not have it, because its URLs end with this tab.
map.remove();
