/** Links to all scenarios. */
import type { JSX } from 'preact';
import { language } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { CATALOGUE } from '../../course/catalogue.ts';
import { TEXT as LIVE } from './live/live-texts.ts';

export function ScenarioList(): JSX.Element {
  return (
    <ul class="course-list course-scenarios">
      <li>
        <a href={linkTo(['learn', 'sandbox'])}>{LIVE.value.sandbox}</a>
        <p>{LIVE.value.about}</p>
      </li>
      {CATALOGUE.map(({ actions, name, sentence, title }) => (
        <li key={name}>
          <a href={linkTo(['learn', name], actions.length === 0 ? { step: '0' } : {})}>
            {title[language.value]}
          </a>
          <p>{sentence[language.value]}</p>
        </li>
      ))}
    </ul>
  );
}
