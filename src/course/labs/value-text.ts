/** Formats values from the user's code much like Node's `inspect`, which browsers lack. */

/** Maximum nesting depth. Also stops recursion on circular references. */
const MAX_DEPTH = 4;
const MAX_ITEMS = 20;

export function valueText(value: unknown, depth = 0): string {
  if (typeof value === 'string') return `'${value}'`;
  if (typeof value === 'function') return `[Function ${value.name}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  if (value instanceof Error) return String(value);
  if (value instanceof Promise) return 'Promise';
  if (depth === MAX_DEPTH) return '…';
  const inner = (item: unknown): string => valueText(item, depth + 1);
  if (Array.isArray(value)) return `[${listed(value, inner)}]`;
  if (value instanceof Set) return `Set {${listed([...value], inner)}}`;
  if (value instanceof Map) return `Map {${listed([...value], (e) => e.map(inner).join(' => '))}}`;
  return `{${listed(Object.entries(value), ([name, item]) => `${name}: ${inner(item)}`)}}`;
}

function listed<T>(items: readonly T[], textOf: (item: T) => string): string {
  const texts = items.slice(0, MAX_ITEMS).map((item) => textOf(item));
  if (items.length > MAX_ITEMS) texts.push('…');
  return texts.length === 0 ? '' : ` ${texts.join(', ')} `;
}
