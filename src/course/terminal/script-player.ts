/** Renders a scenario script as text. `src/course/engine/script.ts` documents the syntax. */
import { networkAtStart } from '../engine/scene.ts';
import { actionsOf, linesOf, type Opened, settingOf } from '../engine/script.ts';
import type { Language } from '../engine/words.ts';
import { Transcript } from './transcript.ts';

/** The transcript, and the state in which the run ended. */
export interface Played {
  readonly text: string;
  readonly opened: Opened;
}

export function playScript(script: string, language: Language): Played {
  const lines = linesOf(script);
  const setting = settingOf(lines);
  const opened = networkAtStart(setting, language);
  let transcript = new Transcript(setting, language);
  const paragraph = language === 'en' ? 'say ' : 'zh ';
  for (const line of lines) {
    try {
      if (line === 'start') {
        opened.forgetEvents();
        transcript = new Transcript(setting, language);
      } else if (line.startsWith(paragraph)) transcript.say(line.slice(paragraph.length));
      else if (!draws(transcript, line, opened)) carryOut(line, opened);
      if (opened.sharesRound && setting.hasFullBallots !== true) {
        throw new Error('two proposers use the same round: say "ballots full"');
      }
    } catch (error) {
      transcript.take(opened.moments);
      throw new Error(`in the line "${line}", after:\n${transcript.text()}`, { cause: error });
    }
    transcript.take(opened.moments);
  }
  return { text: transcript.text(), opened };
}

/** Executes a script line that only affects the drawing. Returns false for any other line. */
function draws(transcript: Transcript, line: string, opened: Opened): boolean {
  if (line === 'quiet' || line === 'loud') transcript.isQuiet = line === 'quiet';
  else if (line === 'lanes') transcript.heading();
  else if (line === 'box') transcript.drawBox(opened.values());
  else return false;
  return true;
}

function carryOut(line: string, opened: Opened): void {
  for (const action of actionsOf(line, opened)) {
    if (!opened.apply(action, 0))
      throw new Error(`this is not possible now: ${JSON.stringify(action)}`);
  }
}
