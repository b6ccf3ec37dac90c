/** The script of `/docs`: its search and its copy buttons. Without it, the page shows neither. */
export const DOCS_SCRIPT = String.raw`
const all = (selector, root = document) => [...root.querySelectorAll(selector)];
const search = document.getElementById('search');
const found = document.getElementById('found');
const entries = all('.route, .shape').map((element) => ({
  element,
  link: document.querySelector('nav a[href="#' + element.id + '"]'),
  head: all(':scope > :is(h3, p, summary)', element).map(textOf).join(' '),
  whole: textOf(element),
}));
let opened = [];

function textOf(element) {
  return element.textContent.toLowerCase();
}

// Search parameters and errors only if no heading or description matches: most routes share them.
function filter() {
  const words = search.value.toLowerCase().split(/\s+/).filter((word) => word !== '');
  const has = (text) => words.every((word) => text.includes(word));
  const isDeep = !entries.some(({ element, head }) => element.matches('.route') && has(head));
  for (const entry of entries) {
    entry.element.hidden = !has(isDeep ? entry.whole : entry.head);
    if (entry.link) entry.link.parentElement.hidden = entry.element.hidden;
  }
  for (const group of all('.group')) {
    group.hidden = all('.route, .shape, nav li', group).every(({ hidden }) => hidden);
  }
  for (const details of opened) details.open = false;
  opened = isDeep ? all('.route details:not([open])').filter((one) => has(textOf(one))) : [];
  for (const details of opened) details.open = true;
  document.getElementById('about').hidden = words.length > 0;
  const [routes, shapes] = ['route', 'shape'].map((kind) => {
    const { length } = all('.' + kind + ':not([hidden])');
    return length + ' ' + kind + (length === 1 ? '' : 's');
  });
  const isEmpty = entries.every(({ element }) => element.hidden);
  if (words.length === 0) found.textContent = '';
  else found.textContent = isEmpty ? 'Nothing found. Try fewer words.' : routes + ', ' + shapes;
}

// The target of a link may be filtered out, or closed.
function reveal(id) {
  const target = document.getElementById(id);
  if (target?.hidden) {
    search.value = '';
    filter();
  }
  if (target?.matches('details')) target.open = true;
}

async function copy(button) {
  const code = button.parentElement.querySelector('code');
  let isCopied = true;
  try {
    await navigator.clipboard.writeText(code.textContent);
  } catch {
    // Over plain HTTP from another host there is no clipboard, but a selection can be copied.
    getSelection().selectAllChildren(code);
    isCopied = document.execCommand('copy');
  }
  button.textContent = isCopied ? 'Copied' : 'Press Ctrl+C';
  setTimeout(() => (button.textContent = 'Copy'), 2000);
}

for (const element of all('[data-scripted]')) element.hidden = false;
search.addEventListener('input', () => {
  filter();
  scrollTo(0, 0);
});
addEventListener('click', ({ target }) => {
  if (target.matches('.copy')) copy(target);
  const link = target.closest('a[href^="#"]');
  if (link) reveal(link.hash.slice(1));
});
addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.target === search || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  search.select();
});
reveal(location.hash.slice(1));
`;
