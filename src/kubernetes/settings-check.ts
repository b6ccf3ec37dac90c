/** Checks a release's settings with the new image, before any pod gets them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadConfig } from '../config/config.ts';
import { UsageError } from '../process/exit-status.ts';
import { configText, type Plan } from './release.ts';

/** The hook has no files of secrets, so variables stand in for them. */
const STAND_INS = {
  SYNOD_SECRET: 'stands-in-for-the-secret',
  SYNOD_PREVIOUS_SECRET: 'stands-in-for-the-previous-secret',
  SYNOD_ADMIN_TOKEN: 'stands-in-for-the-token',
};

export function checkSettings(plan: Plan, folder: string): void {
  const file = join(folder, 'settings.json');
  writeFileSync(file, configText(plan, 1, plan.replicas));
  const loaded = loadConfig({ flags: [{ name: '--config', value: file }], env: STAND_INS });
  if (loaded.type === 'refused')
    throw new UsageError('the value "settings" is wrong:', ...loaded.problems);
}
