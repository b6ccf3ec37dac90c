/** Executes the actions of a run. */
import type { Message } from '../../paxos/single-decree/messages.ts';
import type { LogMessage } from './log-messages.ts';
import { Network } from './network.ts';
import { Replicas } from './replicas.ts';
import type { Action, Scene, Setting } from './run.ts';
import { SingleDecree } from './single-decree.ts';
import { type Language, WORDS } from './words.ts';

/** The scene to which these actions lead. */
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
  }
  // The round alone does not tell two ballots apart any more, so all of them are shown in full.
  if (network.sharesRound && setting.hasFullBallots !== true) {
    return sceneAfter({ ...setting, hasFullBallots: true }, actions, language);
  }
  return { ...network.scene(before), ignored };
}

/** The network before the first action. */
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
