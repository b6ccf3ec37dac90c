/** The configuration of the replica that a restore or a recovery makes. */
import { loadOwnMember, type OwnMember } from '../config/sole-member.ts';
import type { NewCluster } from '../storage/directory/new-cluster.ts';

type NewMember = OwnMember | { readonly type: 'refused'; readonly problems: readonly string[] };

/** Like `loadOwnMember`. Whoever named no file is told how to. */
export function loadNewMember(argv: readonly string[], ownFlags: readonly string[]): NewMember {
  const own = loadOwnMember(argv, ownFlags);
  const isNamed =
    argv.some((word) => /^--config(=|$)/.test(word)) || process.env['SYNOD_CONFIG'] !== undefined;
  if (own.type === 'member' || isNamed) return own;
  const advice = 'name the configuration of the new replica: --config FILE (--help explains)';
  return { type: 'refused', problems: [...own.problems, advice] };
}

/** Lines for standard error, once the new cluster is made. */
export function warningsOn({ config, replicaId }: OwnMember, made: NewCluster): string {
  const others = config.members.map(({ id }) => id).filter((id) => id !== replicaId);
  const warnings: string[] = [];
  if (others.length > 0) {
    // With etcd, every member restores the same snapshot.
    warnings.push(
      `do not repeat this for the other members of the configuration (${others.join(', ')}): ` +
        'each would be a cluster of its own. Start them with empty data directories, and add them',
    );
  }
  if (made.isClockBehind) {
    warnings.push(
      "the revisions in this data are ahead of this machine's clock, so new revisions and lease " +
        'ids may repeat those of an earlier restore. If the clock is wrong, set it and start over',
    );
  }
  return warnings.map((warning) => `warning: ${warning}\n`).join('');
}
