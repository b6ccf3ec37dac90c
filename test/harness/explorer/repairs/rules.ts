/** The product's rules that the model of repairs runs. Tests replace one at a time by a wrong one. */
import {
  holdsMajority,
  mustCompareFirst,
  mustGiveWay,
  voteAgainst,
} from '../../../../src/repair/fork-rules.ts';
import { absentVoters, needsRollCall } from '../../../../src/replica/membership/change-rules.ts';

export const REPAIR_RULES = {
  absentVoters,
  holdsMajority,
  mustCompareFirst,
  mustGiveWay,
  needsRollCall,
  voteAgainst,
};

export type RepairRules = typeof REPAIR_RULES;
