/**
 * Two runs that look identical to proposer P2. They differ only in whether P1's accept message
 * reaches acceptor A1.
 */
import { readStory, type Scenario } from '../../../course/engine/scenario.ts';
import { scenarioNamed } from '../../../course/catalogue.ts';

export const PASTS = ['drop', 'deliver'] as const;
export type Past = (typeof PASTS)[number];
/** Whether proposer P2 keeps its own value. If undecided (`open`), the run ends after phase 1. */
export type Decision = 'open' | 'keep' | 'giveUp';

/**
 * Builds one of the two runs that proposer P2 cannot tell apart. It is configured like the manual
 * sandbox scenario, so that the user can continue the run there.
 */
export function storyIn(past: Past, decision: Decision): Scenario {
  const phase2 = `
    deliver accept P2 > A2 A3
    deliver accepted A2 A3 > P2`;
  const script = `
    processes P1 P2 A1 A2 A3 L1
    round P2 1
    propose P1 cat to A1 A2
    deliver prepare P1 > A1 A2
    deliver promise A1 A2 > P1
    deliver accept P1 > A2
    ${past} accept P1 > A1
    crash A1
    ${decision === 'keep' ? 'break inherit' : ''}
    propose P2 dog
    deliver prepare P2 > A1 A2 A3
    deliver promise A2 A3 > P2
    ${decision === 'open' ? '' : phase2}`;
  return readStory({ ...scenarioNamed('sandbox'), script });
}
