/** Executes the actions of a run. */
import type { Message } from '../../paxos/single-decree/messages.ts';
import type { LogMessage } from './log-messages.ts';
import { Network } from './network.ts';
import { Replicas } from './replicas.ts';
import type { Action, Scene, Setting } from './run.ts';
import { SingleDecree } from './single-decree.ts';
import { type Language, WORDS } from './words.ts';

/** Replays a run's actions from the start, and returns the resulting state for display. */
export function sceneAfter(
  setting: Setting,
  actions: readonly Action[],
  language: Language = 'en',
): Scene {
  const network = networkAtStart(setting, language);
  const ignored: number[] = [];
  let before = network.tables();
  for (const [index, action] of actions.entries()) {
    if (index === actions.length - 1) before = network.tables();
    if (!network.apply(action, index)) ignored.push(index);
    if (index + 1 === setting.startsAt) network.forgetEvents();
  }
  // Two proposers used the same round, so replay with ballots shown as `round.proposer`.
  if (network.sharesRound && setting.hasFullBallots !== true) {
    return sceneAfter({ ...setting, hasFullBallots: true }, actions, language);
  }
  return { ...network.scene(before), ignored };
}

/** Creates the simulated network in its initial state, before any action is applied. */
export function networkAtStart(
  setting: Setting,
  language: Language,
): Network<Message> | Network<LogMessage> {
  const words = WORDS[language];
  const isLog = setting.actors.some((name) => name.startsWith('R'));
  return isLog
    ? new Network(new Replicas(setting, words), setting, words)
    : new Network(new SingleDecree(setting, words), setting, words);
}
