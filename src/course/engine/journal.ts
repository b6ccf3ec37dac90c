/** Records the events of a simulated Paxos run, for the course's sequence diagram. */
import type { Moment } from './run.ts';
import type { Reaction, Typed } from './processes.ts';
import { explain, type Reason } from './why.ts';
import type { Language } from './words.ts';

type Drawn = Pick<Moment, 'from' | 'kind' | 'sentAt' | 'text' | 'to'>;
type Told = Pick<Reaction<Typed>, 'chosen' | 'facts' | 'learned' | 'refusal' | 'why'> &
  Pick<Moment, 'response'>;

const STATE_AFTER: Readonly<Partial<Record<Reason['name'], Moment['becomes']>>> = {
  crashes: 'down',
  stopsItself: 'down',
  restarts: 'up',
  pauses: 'paused',
  resumes: 'up',
};

export class Journal {
  readonly moments: Moment[] = [];
  /** Index of the action that is being executed. */
  action = 0;
  readonly #language: Language;

  constructor(language: Language) {
    this.#language = language;
  }

  note(drawn: Drawn, { chosen, facts, learned, refusal, response, why }: Told): void {
    const becomes = STATE_AFTER[why.name];
    this.moments.push({
      ...drawn,
      facts,
      why: explain(why, this.#language),
      ...(chosen && { chosen: chosen.value }),
      ...(chosen?.slot !== undefined && { slot: chosen.slot }),
      ...(chosen?.isSecond === true && { isSecondValue: true, firstValue: chosen.firstValue }),
      ...(learned !== undefined && { learned }),
      ...(refusal !== undefined && { refusal }),
      ...(response && { response }),
      ...(becomes && { becomes }),
      action: this.action,
    });
  }
}
