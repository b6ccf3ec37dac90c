/** Kinds of choices, with the probes that show that they were made or had an effect. */
import type { ChoiceKind } from '../../choices.ts';
import type { ProbeName } from '../../probes/probes.ts';

export const PROBES_OF: readonly (readonly [ChoiceKind, readonly ProbeName[]])[] = [
  ['loss', ['faultLoss']],
  ['duplicate', ['faultDuplicate', 'copyInLaterLife']],
  ['crash', ['faultCrash']],
  ['pause', ['faultPause']],
  ['close', ['faultClose', 'closedWell']],
  ['cut', ['cutHalves', 'cutBridge', 'cutQuorumLoss', 'cutConstrainedElection', 'cutSwizzle']],
  ['flap', ['cutFlapping']],
  ['helix', ['faultHelix']],
  ['farLinks', ['farReads']],
  ['slowDisks', ['slowElection']],
];
