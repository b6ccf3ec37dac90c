/** Links to all scenarios. */
import type { JSX } from 'preact';
import { language } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { CATALOGUE } from '../../course/catalogue.ts';

export function ScenarioList(): JSX.Element {
  return (
    <ul class="course-list course-scenarios">
      {CATALOGUE.map(({ name, sentence, title }) => (
        <li key={name}>
          <a href={linkTo(['learn', name])}>{title[language.value]}</a>
          <p>{sentence[language.value]}</p>
        </li>
      ))}
    </ul>
  );
}
