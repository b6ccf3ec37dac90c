/** The scenarios of the course, in the order in which a reader should meet them. */
import { readStory, type Scenario } from './scenario.ts';
import { STORIES } from './stories.ts';

export const SCENARIOS: readonly Scenario[] = STORIES.map(readStory);
