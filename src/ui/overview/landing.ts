/** Takes a token that may not see the overview to the first screen that it allows. */
import { useSignalEffect } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { hasMoved, replaceRoute, route } from '../app/route.ts';
import { may, rights, tokenChanges } from '../kit/access.ts';

const SCREENS = [
  ['keys', 'keys'],
  ['locks', 'locks'],
  ['ownLeases', 'locks'],
  ['access', 'tokens'],
] as const;

/** A user who has clicked on "Cluster" stays, and is told which right is missing. */
export function useLanding(): void {
  const tokenAtStart = useRef(tokenChanges.peek());
  useSignalEffect(() => {
    const isSameToken = tokenChanges.value === tokenAtStart.current;
    const [view] = route.value.path;
    const isLanding = view === undefined || (view === 'cluster' && !(hasMoved() && isSameToken));
    if (!isLanding || may({ allow: 'read', part: 'cluster' })) return;
    const [, screen] = SCREENS.find(([part]) => may({ allow: 'read', part })) ?? [];
    if (screen !== undefined) replaceRoute([screen], screen === 'keys' ? onlyFolder() : {});
  });
}

/** The query that opens the token's prefix, if it has exactly one. */
function onlyFolder(): Readonly<Record<string, string>> {
  const [first, ...others] = rights.value?.rules.filter(({ part }) => part === 'keys') ?? [];
  if (!first?.prefix || others.some(({ prefix }) => prefix !== first.prefix)) return {};
  return { [first.isBinary ? 'prefix64' : 'prefix']: first.prefix };
}
