/** A scenario within the text. It can be played there, and links to the whole player. */
import { useComputed, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { language, texts } from '../../app/language.ts';
import { Lanes } from '../../diagram/lanes.tsx';
import { scenarioNamed } from '../../../course/catalogue.ts';
import { Choices } from '../choices.tsx';
import { Controls, stepByKey } from '../controls.tsx';
import { Explanation } from '../explanation.tsx';
import { LogGrid } from '../log-grid.tsx';
import { usePlayer } from '../player.ts';
import { drawingOf, isLog } from '../scene-drawing.ts';
import { StateMachines } from '../state-machines.tsx';
import { storyLink } from '../story-link.ts';
import { movedTo } from '../timeline.ts';
import { Verdict } from '../verdict.tsx';

const TEXT = texts(
  { scenario: 'Scenario', open: 'Open it and change the story' },
  { scenario: '场景', open: '打开场景，亲手改写' },
);

interface Shown {
  readonly name: string;
  /** The step that the text talks about; the last one by default. */
  readonly step?: number;
  readonly hasMachines?: boolean;
}

/** Of several scenarios, the reader sees one at a time. */
export function ScenarioFigure({ of }: { readonly of: readonly [Shown, ...Shown[]] }): JSX.Element {
  const index = useSignal(0);
  const shown = of[index.value] ?? of[0];
  return (
    <figure aria-label={titleOf(shown)}>
      {of.length > 1 && (
        <Choices
          label={TEXT.value.scenario}
          chosen={index}
          options={of.map((one, at) => [at, titleOf(one)])}
        />
      )}
      <SmallPlayer key={shown.name} {...shown} />
    </figure>
  );
}

function titleOf({ name }: Shown): string {
  return scenarioNamed(name).title[language.value];
}

function SmallPlayer({ hasMachines = false, name, step = Infinity }: Shown): JSX.Element {
  const scenario = scenarioNamed(name);
  const player = usePlayer(
    scenario,
    movedTo({ branches: [scenario.actions], branch: 0, step: 0 }, step),
  );
  const scene = player.scene.value;
  const drawing = useComputed(() => drawingOf({ ...player.scene.value, inFlight: [] }));
  return (
    <div class="course-box" onKeyDown={(event) => stepByKey(player, event)}>
      <Controls player={player} />
      <p class="course-note">{player.note.value}</p>
      {isLog(scene) ? (
        <div class="course-log stack">
          <LogGrid scene={scene} />
          {hasMachines && <StateMachines scene={scene} />}
        </div>
      ) : (
        <Lanes
          {...drawing.value}
          label={titleOf({ name })}
          current={player.row.value ?? scene.moments.length - 1}
        />
      )}
      <Explanation player={player} />
      <div class="course-foot">
        <Verdict scene={scene} />
        <a href={storyLink(scenario, player.timeline.value)}>{TEXT.value.open}</a>
      </div>
    </div>
  );
}
