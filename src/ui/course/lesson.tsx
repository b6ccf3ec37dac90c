/** The lesson: its chapters in order, each with its figure. */
import { type ComponentType, Fragment, type JSX } from 'preact';
import { language, texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { BlackBox } from './figures/black-box.tsx';
import { Dilemma } from './figures/dilemma.tsx';
import { MessageDelays } from './figures/message-delays.tsx';
import { Overlap } from './figures/overlap.tsx';
import { RoundTrips } from './figures/round-trips.tsx';
import { ScenarioFigure } from './figures/scenario-figure.tsx';
import { CHINESE } from './lesson-chinese.ts';
import { ENGLISH } from './lesson-english.ts';
import { PARTS } from './lesson-parts.ts';
import { useLivePlayer } from './live/live-player.ts';
import { LivingCluster } from './live/living-cluster.tsx';
import { PAPERS } from './papers.ts';
import { marked, Paragraphs } from './prose.tsx';
import { ScenarioList } from './scenario-list.tsx';
import { StateMachines } from './state-machines.tsx';

const TEXT = texts(ENGLISH, CHINESE);

type ChapterName = (typeof PARTS)[number]['chapters'][number];

/** The component shown between each chapter's opening and closing paragraphs. */
const MIDDLES: Readonly<Partial<Record<ChapterName, ComponentType>>> = {
  consensus: BlackBox,
  roles: Overlap,
  phases: Phases,
  why: Argument,
  broken: () => (
    <ScenarioFigure
      of={[
        { name: 'own-value' },
        { name: 'forgetful' },
        { name: 'one-is-enough' },
        { name: 'broken-promise' },
        { name: 'late-accept' },
      ]}
    />
  ),
  livelock: () => (
    <ScenarioFigure
      of={[{ name: 'livelock' }, { name: 'livelock-back-off' }, { name: 'livelock-leader' }]}
    />
  ),
  log: () => (
    <ScenarioFigure of={[{ name: 'multi', Beside: RoundTrips }, { name: 'two-leaders' }]} />
  ),
  machine: () => <ScenarioFigure of={[{ name: 'gap', Beside: StateMachines }]} />,
  reads: () => (
    <ScenarioFigure
      of={[
        { name: 'ordinary-read', Beside: (props) => <MessageDelays {...props} compares={false} /> },
      ]}
    />
  ),
  clients: () => (
    <ScenarioFigure
      of={[
        { name: 'long-way', Beside: MessageDelays },
        { name: 'saved-trip', Beside: MessageDelays },
        { name: 'stale-read', Beside: MessageDelays },
      ]}
    />
  ),
  disks: () => (
    <ScenarioFigure
      of={[
        { name: 'old-disk', Beside: StateMachines },
        { name: 'suspect', Beside: StateMachines },
        { name: 'no-witness', Beside: StateMachines },
      ]}
    />
  ),
  members: () => <ScenarioFigure of={[{ name: 'two-majorities' }, { name: 'stop' }]} />,
  relatives: Relatives,
  scenarios: ScenarioList,
  papers: Papers,
  labs: Labs,
};

export function Lesson(): JSX.Element {
  const words = TEXT.value;
  const player = useLivePlayer();
  return (
    <div class="course-lesson">
      <header>
        <h1 tabIndex={-1}>{words.title}</h1>
        <LivingCluster player={player} />
        <p class="dim">{marked(words.live)}</p>
        <p class="course-lead">{words.lead}</p>
      </header>
      <Contents />
      <article>
        {PARTS.map(({ chapters, name }) => (
          <Fragment key={name}>
            <p class="course-part">{words.parts[name]}</p>
            {chapters.map((chapter) => (
              <Chapter key={chapter} name={chapter} />
            ))}
          </Fragment>
        ))}
      </article>
    </div>
  );
}

function Contents(): JSX.Element {
  const words = TEXT.value;
  const all: readonly ChapterName[] = PARTS.flatMap(({ chapters }) => chapters);
  return (
    <nav aria-label={words.contents}>
      {PARTS.map(({ chapters, name }) => (
        <Fragment key={name}>
          <p>{words.parts[name]}</p>
          <ol start={all.indexOf(chapters[0]) + 1}>
            {chapters.map((at) => (
              <li key={at}>
                {/* Scroll on click too: the link does nothing if the URL already matches. */}
                <a
                  href={linkTo(['learn'], { at })}
                  onClick={() => document.getElementById(`course-${at}`)?.scrollIntoView()}
                >
                  {words[at].title}
                </a>
              </li>
            ))}
          </ol>
        </Fragment>
      ))}
    </nav>
  );
}

function Chapter({ name }: { readonly name: ChapterName }): JSX.Element {
  const chapter = TEXT.value[name];
  const Middle = MIDDLES[name];
  // Record the chapter in the URL, so that the browser's back button returns to it.
  const keepPosition = ({ target }: Event): void => {
    if (target instanceof HTMLAnchorElement)
      history.replaceState(null, '', linkTo(['learn'], { at: name }));
  };
  return (
    <section class="course-chapter" onClick={keepPosition}>
      <h2 id={`course-${name}`} tabIndex={-1}>
        {chapter.title}
      </h2>
      <Paragraphs of={chapter.before} />
      {Middle !== undefined && <Middle />}
      {'after' in chapter && <Paragraphs of={chapter.after} />}
    </section>
  );
}

function Phases(): JSX.Element {
  const { reading, rules } = TEXT.value.phases;
  return (
    <>
      <dl class="course-phases">
        {rules.map(([rule, message, text = '']) => (
          <div key={rule}>
            <dt>
              {rule} <span class="mono">{message}</span>
            </dt>
            <dd>{marked(text)}</dd>
          </div>
        ))}
      </dl>
      <p>{marked(reading)}</p>
      <ScenarioFigure of={[{ name: 'single' }]} />
    </>
  );
}

function Argument(): JSX.Element {
  const { check, point, proof, questions } = TEXT.value.why;
  return (
    <>
      <Dilemma />
      <p class="course-point">{marked(point)}</p>
      <Paragraphs of={proof} />
      <ScenarioFigure of={[{ name: 'many' }, { name: 'left-behind' }]} />
      <h3>{check}</h3>
      {questions.map(([question, answer], index) => (
        <details key={index}>
          <summary>{question}</summary>
          <p>{answer}</p>
        </details>
      ))}
    </>
  );
}

function Relatives(): JSX.Element {
  const { names, title } = TEXT.value.relatives;
  const [heads = [], ...rows] = names;
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={title}>
      <table>
        <thead>
          <tr>
            {heads.map((head) => (
              <th key={head} scope="col">
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={index}>
              {row.map((cell, column) => (
                <td key={column}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Papers(): JSX.Element {
  return (
    <ul class="course-list">
      {Object.values(PAPERS).map((paper) => (
        <li key={paper.url}>
          <a href={paper.url} lang="en" rel="noreferrer">
            {paper.title}
          </a>
          <p>{paper[language.value]}</p>
        </li>
      ))}
    </ul>
  );
}

function Labs(): JSX.Element {
  return (
    <div class="course-labs row">
      <a class="button primary" href={linkTo(['labs'])}>
        {TEXT.value.labs.open}
      </a>
    </div>
  );
}
