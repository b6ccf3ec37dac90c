/**
 * Applies rules to directed links, and removes them again. Rules of other faults on the same link
 * stay, unless they are of the same kind.
 */
import type { LinkRules } from '../../../../src/dev/links/fault-table.ts';
import type { Links } from '../../../../src/dev/links/links.ts';
import type { Link } from '../../simulator/faults/partition-shapes.ts';

/** Returns a function that removes the rules. */
export function applyRules(links: Links, on: readonly Link[], rules: LinkRules): () => void {
  for (const [from, to] of on) links.setRules(from, to, { ...links.rulesOf(from, to), ...rules });
  return () => {
    for (const [from, to] of on) links.setRules(from, to, without(links.rulesOf(from, to), rules));
  };
}

export function cut(links: Links, on: readonly Link[]): () => void {
  return applyRules(links, on, { cut: true });
}

/** Changes from one set of cut links to another. Links in both sets stay cut all the time. */
export function recut(links: Links, before: readonly Link[], after: readonly Link[]): void {
  for (const [from, to] of lacking(after, before)) {
    links.setRules(from, to, without(links.rulesOf(from, to), { cut: true }));
  }
  cut(links, lacking(before, after));
}

/** The links of the second set that are missing in the first. */
function lacking(first: readonly Link[], second: readonly Link[]): readonly Link[] {
  const has = new Set(first.map(linkName));
  return second.filter((link) => !has.has(linkName(link)));
}

function linkName([from, to]: Link): string {
  return `${from}>${to}`;
}

function without(rules: LinkRules, applied: LinkRules): LinkRules {
  return Object.fromEntries(Object.entries(rules).filter(([name]) => !(name in applied)));
}
