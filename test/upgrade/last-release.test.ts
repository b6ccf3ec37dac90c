/** The upgrade that CI runs for each change. */
import { it } from 'vitest';
import { LAST_RELEASE } from '../released/releases.ts';
import { expectRollingUpgrade } from './rolling-upgrade.ts';

it.for([LAST_RELEASE])('version $version can be upgraded, and back', (release, { skip }) =>
  expectRollingUpgrade(release, skip),
);
