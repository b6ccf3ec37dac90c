/**
 * All planted bugs. Those with an `M` are mistakes that any store built on Paxos could make,
 * and those with an `O` were added for this code.
 */
import { World } from '../simulator/world.ts';
import { ACCESS } from './catalogue/access.ts';
import { BACKUPS } from './catalogue/backups.ts';
import { BALLOTS } from './catalogue/ballots.ts';
import { COMPACTION } from './catalogue/compaction.ts';
import { DISK_AND_PROCESS } from './catalogue/disk-and-process.ts';
import { DURABILITY } from './catalogue/durability.ts';
import { ENGINE } from './catalogue/engine.ts';
import { EPOCHS } from './catalogue/epochs.ts';
import { ETCD_OPERATIONS } from './catalogue/extended-operations.ts';
import { READ_LEASES } from './catalogue/read-leases.ts';
import { CLIENT_LEASES } from './catalogue/client-leases.ts';
import { LOG } from './catalogue/log.ts';
import { NARROW_LINKS } from './catalogue/narrow-links.ts';
import { LEADERSHIP } from './catalogue/leadership.ts';
import { CONSENSUS } from './catalogue/consensus.ts';
import { DISKS } from './catalogue/disks.ts';
import { FINITE_DISKS } from './catalogue/finite-disks.ts';
import { FORKS } from './catalogue/forks.ts';
import { QUOTAS } from './catalogue/quotas.ts';
import { UNATTENDED_MEMBERS } from './catalogue/unattended-members.ts';
import { HELD_LEASES } from './catalogue/held-leases.ts';
import { HISTORY } from './catalogue/history.ts';
import { OLD_EPOCHS } from './catalogue/old-epochs.ts';
import { RESTS } from './catalogue/rests.ts';
import { IDENTITY } from './catalogue/identity.ts';
import { REPLICA } from './catalogue/replica.ts';
import { RESUBMISSION } from './catalogue/resubmission.ts';
import { STORAGE } from './catalogue/storage.ts';
import { QUORUMS } from './catalogue/quorums.ts';
import { READS } from './catalogue/reads.ts';
import { SHARED_VOTES } from './catalogue/shared-votes.ts';
import { STATE } from './catalogue/state.ts';
import { SWARM } from './catalogue/swarm.ts';
import { WATCHES_AND_RETRIES } from './catalogue/watches-and-retries.ts';
import type { Mutant, Omission } from './mutant.ts';

const BUGS: readonly Mutant[] = [
  ...BALLOTS,
  ...DURABILITY,
  ...QUORUMS,
  ...LOG,
  ...LEADERSHIP,
  ...NARROW_LINKS,
  ...EPOCHS,
  ...READS,
  ...SHARED_VOTES,
  ...READ_LEASES,
  ...HELD_LEASES,
  ...UNATTENDED_MEMBERS,
  ...STATE,
  ...COMPACTION,
  ...DISK_AND_PROCESS,
  ...CONSENSUS,
  ...DISKS,
  ...FINITE_DISKS,
  ...FORKS,
  ...SWARM,
  ...BACKUPS,
  ...IDENTITY,
  ...REPLICA,
  ...RESUBMISSION,
  ...STORAGE,
  ...WATCHES_AND_RETRIES,
  ...CLIENT_LEASES,
  ...ACCESS,
  ...QUOTAS,
  ...ETCD_OPERATIONS,
  ...ENGINE,
  ...HISTORY,
  ...OLD_EPOCHS,
  ...RESTS,
];

/** A plan, even an empty one, leaves out the worlds that only a plain seed draws. */
function withPlan(mutant: Mutant): Mutant {
  const { plan = {} } = mutant;
  const { like: seed } = mutant;
  return { ...mutant, plan: seed === undefined ? plan : new World({ seed, plan }).plan };
}

export const CATALOGUE: readonly Mutant[] = BUGS.map(withPlan).toSorted((a, b) =>
  a.id.localeCompare(b.id, 'en', { numeric: true }),
);

export const OMISSIONS: readonly Omission[] = [
  {
    ids: 'O323, a leader begins a lifetime before its NOOP is chosen',
    reason: 'the time jumps in about one of 30,000 seeds; a unit test holds the rule',
  },
  {
    ids: 'O212, the mark is not in the hash; O213, `recover` applies both attempts of a write',
    reason:
      'the simulator neither changes a mark behind the log nor runs `recover`; unit tests plant both',
  },
  {
    ids: 'O203, stamps are compared by ballot alone; O205, the refusal of an earlier attempt counts',
    reason:
      'the same replica must lead twice while one write waits, or an epoch begin with a lower ballot, which is rare; unit tests plant both',
  },
  {
    ids: 'O127b, O127c, a replica that heard a candidate, or was overtaken, does not wait longer next time',
    reason:
      'an acceptor that is writing a promise grants no other campaign, which is enough on slow disks; unit tests hold both rules',
  },
  { ids: 'M89', reason: 'it is the same bug as M107' },
  {
    ids: 'M93',
    reason: 'a removed replica serves its log for as long as it runs, and nothing shuts it down',
  },
  {
    ids: 'M94',
    reason:
      'in worlds with membership changes, all replicas heal in the end, so a missing voter stops nothing for good',
  },
  {
    ids: 'O72, a hung disk goes unnoticed, both while a snapshot is read and by the regular check',
    reason:
      'only a leader with nothing to write would show it, which happened in none of 20,028 seeds; unit tests cover both',
  },
  {
    ids: 'O122, after a failed transfer of leadership, a leader takes a new lease in the same ballot',
    reason:
      'the chosen successor would have to come back at that very moment; a unit test covers it',
  },
];
