/** Keeps one reader of a mirror from changing a value for the others. */

/**
 * Returns a function that gives `value` with its objects and arrays frozen. They are copies, since
 * a schema may return the program's own. Freezing protects no date, map, set, URL or bytes, so a
 * value that has one is copied for each call.
 */
export function readOnly<Value>(value: Value): () => Value {
  const first = frozenCopy(value);
  return first.isShareable ? () => first.copy : () => frozenCopy(first.copy).copy;
}

function frozenCopy<Value>(value: Value): { copy: Value; isShareable: boolean };
function frozenCopy(value: unknown): { copy: unknown; isShareable: boolean } {
  const copies = new Map<object, object>();
  const copyOf = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part;
    const copy = copies.get(part) ?? shallowCopy(part);
    if (copy !== undefined) copies.set(part, copy);
    return copy ?? part;
  };
  const root = copyOf(value);
  let isShareable = true;
  // The loop also visits the copies that it adds, so no depth can overflow the stack.
  for (const [part, copy] of copies) {
    if (part instanceof Map && copy instanceof Map)
      for (const [key, member] of part) copy.set(copyOf(key), copyOf(member));
    else if (part instanceof Set && copy instanceof Set)
      for (const member of part) copy.add(copyOf(member));
    if (isPlain(copy)) {
      for (const [name, field] of Object.entries(copy)) Reflect.set(copy, name, copyOf(field));
      Object.freeze(copy);
    } else isShareable = false;
  }
  return { copy: root, isShareable };
}

function isPlain(part: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(part);
  return prototype === null || prototype === Object.prototype || prototype === Array.prototype;
}

/** Leaves a map or a set empty. `undefined` for any other class, whose private state is unknown. */
function shallowCopy(part: object): object | undefined {
  const prototype: object | null = Object.getPrototypeOf(part);
  if (isPlain(part))
    return Array.isArray(part) ? part.slice() : Object.setPrototypeOf({ ...part }, prototype);
  if (part instanceof Uint8Array) return Uint8Array.prototype.slice.call(part);
  if (prototype === Date.prototype) return new Date(Number(part));
  if (prototype === Map.prototype) return new Map();
  if (prototype === Set.prototype) return new Set();
  return part instanceof URL && prototype === URL.prototype ? new URL(part) : undefined;
}
