/** A playable scenario embedded in the lesson, with a link to the full player. */
import { useComputed, useSignal } from '@preact/signals';
import type { ComponentType, JSX } from 'preact';
import { language, texts } from '../../app/language.ts';
import { Lanes } from '../../diagram/lanes.tsx';
import { scenarioNamed } from '../../../course/catalogue.ts';
import type { Scene } from '../../../course/engine/run.ts';
import { Choices } from '../choices.tsx';
import { Controls, stepByKey } from '../controls.tsx';
import { Explanation } from '../explanation.tsx';
import { LogGrid } from '../log-grid.tsx';
import { useFigurePlayer } from '../player.ts';
import { drawingOf, isLog } from '../scene-drawing.ts';
import { StateTables } from '../state-tables.tsx';
import { StepPicture } from '../step-picture.tsx';
import { storyLink } from '../story-link.ts';
import { Verdict } from '../verdict.tsx';

const TEXT = texts(
  {
    scenario: 'Scenario',
    open: 'Open it and change the story',
    view: 'View',
    machines: 'Machines',
    lanes: 'Lanes',
  },
  { scenario: '场景', open: '打开场景，亲手改写', view: '视图', machines: '机器', lanes: '泳道' },
);

interface Shown {
  readonly name: string;
  /** An extra component rendered below the log grid. */
  readonly Beside?: ComponentType<{ readonly scene: Scene }>;
}

/** Shows one scenario at a time, with a switcher if there are several. */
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

function SmallPlayer({ Beside, name }: Shown): JSX.Element {
  const words = TEXT.value;
  const scenario = scenarioNamed(name);
  const { box, player } = useFigurePlayer(scenario);
  const view = useSignal<'machines' | 'lanes'>('machines');
  const scene = player.scene.value;
  const drawing = useComputed(() => drawingOf(player.scene.value));
  const label = titleOf({ name });
  const row = player.row.value;
  return (
    <div class="course-box" onKeyDown={(event) => stepByKey(player, event)}>
      <Controls player={player} />
      <p class="course-note">{player.note.value}</p>
      <div ref={box} class={isLog(scene) && view.value === 'machines' ? 'course-stage' : ''}>
        {view.value === 'machines' ? (
          <StepPicture
            scene={scene}
            step={player.step.value}
            row={row}
            speed={player.speed.value}
            label={label}
          />
        ) : (
          <Lanes {...drawing.value} label={label} current={row ?? scene.moments.length - 1} />
        )}
        <Explanation player={player} />
        {isLog(scene) && (
          <div class="course-log stack">
            <LogGrid scene={scene} />
            {Beside !== undefined && <Beside scene={scene} />}
          </div>
        )}
      </div>
      {scene.hasClient === true && <StateTables scene={scene} />}
      <div class="course-foot">
        <Verdict scene={scene} />
        <Choices
          label={words.view}
          chosen={view}
          options={[
            ['machines', words.machines],
            ['lanes', words.lanes],
          ]}
        />
        <a href={storyLink(scenario, player.timeline.value)}>{words.open}</a>
      </div>
    </div>
  );
}
