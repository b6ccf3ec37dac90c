/** What the checks of liveness see of a world after its faults have ended. */
import type { Clients } from '../clients/clients.ts';
import type { Ghost } from '../ghost/ghost.ts';
import type { Choices } from '../choices.ts';
import type { Partitions } from '../faults/partitions.ts';
import type { Plan } from '../plan/plan.ts';
import type { Probes } from '../probes/probes.ts';
import type { RandomStreams } from '../random.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

export interface HealedWorld {
  readonly plan: Plan;
  readonly streams: RandomStreams;
  readonly choices: Choices;
  readonly time: VirtualTime;
  readonly network: SimulatedNetwork;
  readonly partitions: Partitions;
  readonly replicas: readonly SimulatedReplica[];
  readonly clients: Clients;
  readonly ghost: Ghost;
  readonly probes: Probes;
  /**
   * The only replicas that may hold a slot below one that others hold. They stay broken if
   * possible.
   */
  readonly gapHolders: readonly SimulatedReplica[];
  /** Runs events for as long as the condition holds and events are left. */
  readonly runWhile: (isWanted: () => boolean) => void;
  readonly record: (what: 'phase' | 'fault', text: string) => void;
}
