import { linkTo } from '../app/route.ts';
import type { Scenario } from '../../course/engine/scenario.ts';
import { queryOf } from './address.ts';
import type { Timeline } from './timeline.ts';

/** The `href` that opens the current branch of a timeline at its current step. */
export function storyLink(scenario: Scenario, timeline: Timeline): string {
  return linkTo(['learn', scenario.name], queryOf(scenario, timeline));
}
