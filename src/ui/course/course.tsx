/** Course routes: lesson (`#/learn`), chapter (`#/learn?at=NAME`), scenario (`#/learn/NAME`). */
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { BY_HAND } from '../../course/catalogue.ts';
import { language, texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { type Route, route } from '../app/route.ts';
import { openAddress } from './address.ts';
import { Lesson } from './lesson.tsx';
import { Sandbox } from './live/sandbox.tsx';
import { ScenarioList } from './scenario-list.tsx';
import { ScenarioPage } from './scenario-page.tsx';

const TEXT = texts(
  { damaged: 'This link cannot be opened', others: 'Open a scenario from its start' },
  { damaged: '无法打开这个链接', others: '从头打开一个场景' },
);

export function Course(): JSX.Element {
  const here = route.value;
  const opening = useMemo(() => {
    const [, name] = here.path;
    return name === undefined ? undefined : openAddress(name, here.query);
  }, [here]);
  useFocusAt(here);
  if (opening === undefined) return <Lesson />;
  const isLive = here.query.size === 0 && BY_HAND.some(({ name }) => name === here.path[1]);
  if (isLive) return <Sandbox key={here} />;
  if (opening.type === 'live') return <Sandbox key={here} story={opening} />;
  if (opening.type === 'story') {
    return <ScenarioPage key={here} scenario={opening.scenario} start={opening.timeline} />;
  }
  return (
    <>
      <h1 tabIndex={-1}>{TEXT.value.damaged}</h1>
      <Notice tone="bad">{opening.reason[language.value]}</Notice>
      <h2>{TEXT.value.others}</h2>
      <ScenarioList />
    </>
  );
}

/** Moves the focus to the target heading after navigation within the course. */
function useFocusAt(here: Route): void {
  const first = useRef(here);
  useLayoutEffect(() => {
    const chapter = document.getElementById(`course-${here.query.get('at') ?? ''}`);
    if (chapter !== null) {
      chapter.focus({ preventScroll: true });
      chapter.scrollIntoView();
    } else if (here !== first.current) {
      document.querySelector('h1')?.focus({ preventScroll: true });
      scrollTo(0, 0);
    }
  }, [here]);
}
