/** An upgrade may skip versions. */
import { it } from 'vitest';
import { EARLIER_RELEASES } from '../released/releases.ts';
import { expectRollingUpgrade } from './rolling-upgrade.ts';

it.for(EARLIER_RELEASES)('version $version can be upgraded, and back', (release, { skip }) =>
  expectRollingUpgrade(release, skip),
);
