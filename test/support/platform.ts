/** Arguments for a test's `skip`, where a system such as macOS lacks what the test needs. */
import { existsSync } from 'node:fs';

export const WITHOUT_DEV_FULL = [!existsSync('/dev/full'), 'this system has no /dev/full'] as const;

export const WITH_ONE_LOOPBACK = [
  process.platform !== 'linux',
  'only Linux serves 127.0.0.2 without configuration',
] as const;
