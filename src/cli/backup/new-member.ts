/** The new replica of a restore or a recovery: its configuration, and what its operator is told. */
import type { ConfigSources } from '../../config/setting-sources.ts';
import { loadOwnMember, type OwnMember } from '../../config/sole-member.ts';
import { UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { NewCluster } from '../../storage/directory/new-cluster.ts';
import { MAX_SHORT_REVISION } from '../../storage/directory/unused-numbers.ts';
import type { RestoreFlags } from './source-options.ts';

/** The instruction printed for the operator once the new cluster exists. */
export const NEXT_STEP =
  'start this replica, then add others with "synod members add". They start with empty data directories';

const CHECK_ACCESS = 'Before clients connect, check "synod access" and "etcdctl user list"';

const ACCESS_WARNING =
  'tokens, passwords and rights that were revoked after the end of this archive, backup or log ' +
  `are valid again. ${CHECK_ACCESS}`;

const OLD_RIGHTS_WARNING =
  'as --old-rights asks, tokens, passwords and rights that were revoked after the restored moment ' +
  `are valid again. ${CHECK_ACCESS}`;

const WITHDRAWN_WARNING =
  'to give rights back, use the admin token, which a replica takes from adminTokenFile or ' +
  'SYNOD_ADMIN_TOKEN; for etcdctl, it is --user admin:TOKEN. A restore with --old-rights ' +
  'leaves out only what has expired';

const NEWER_SECRETS_WARNING =
  'tokens, secrets and passwords that were made after this data do not work, which may include ' +
  'that of "synod backup". Issue them again with "synod access add" or "renew", and hand them out';

const CLOCK_WARNING =
  "the new revisions have to start ahead of this machine's clock, so they and new lease ids may " +
  'repeat those of an earlier restore. That can happen if damaged data is recovered within ' +
  'hours of another restore. If the clock is wrong, set it and start over';

const LUA_WARNING =
  'the new revisions have 15 digits, to stay above any that an earlier restore gave out. Clients in ' +
  "Lua, such as APISIX's, round them to 14, and then miss changes. If you have such clients, and this " +
  'data was never restored before, start over with --short-revisions';

/** Loads the new replica's configuration. Throws a `UsageError` if it is missing or invalid. */
export function loadNewMember(file: string | undefined, settings: ConfigSources): OwnMember {
  const config = file === undefined ? [] : [{ name: '--config', value: file }];
  const own = loadOwnMember({ ...settings, flags: [...config, ...settings.flags] });
  if (own.type === 'member') return own;
  const isNamed = (file ?? settings.env['SYNOD_CONFIG']) !== undefined;
  const advice = 'name the configuration of the new replica: --config FILE (--help explains)';
  throw new UsageError(own.problems.join('\n'), ...(isNamed ? [] : [advice]));
}

/** Warnings to print on standard error once the new cluster exists. */
export function warningsOn(made: NewCluster): string {
  return dataWarnings(made)
    .map((warning) => `warning: ${warning}\n`)
    .join('');
}

export function repairWarnings(repairs: NewCluster['repairs']): readonly string[] {
  return [...new Set(repairs.map(({ problem, remedy }) => printable(`${problem}: ${remedy}`)))];
}

/** The warnings that every kind of restore gives. */
export function dataWarnings({
  hasCredentials,
  isClockBehind,
  isGuarded,
  oldRights = false,
  repairs,
  revision,
  withdrawn,
}: NewCluster & Pick<RestoreFlags, 'oldRights'>): readonly string[] {
  return [
    ...repairWarnings([...repairs, ...withdrawn]),
    ...(withdrawn.length > 0 && !oldRights ? [WITHDRAWN_WARNING] : []),
    ...(hasCredentials ? [oldRights ? OLD_RIGHTS_WARNING : ACCESS_WARNING] : []),
    ...(hasCredentials || isGuarded ? [NEWER_SECRETS_WARNING] : []),
    ...(revision > MAX_SHORT_REVISION ? [LUA_WARNING] : []),
    ...(isClockBehind ? [CLOCK_WARNING] : []),
  ];
}
