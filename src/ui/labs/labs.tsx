/** The labs: `#/labs` opens the first one, and `#/labs/3` the third. */
import type { JSX } from 'preact';
import { LABS } from '../../course/labs.ts';
import { language, texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { linkTo, route } from '../app/route.ts';
import { hasPassed } from './drafts.ts';
import { LabPage } from './lab-page.tsx';

const TEXT = texts(
  {
    title: 'Labs',
    about:
      'Each lab has a mistake that people really make when they implement Paxos. Repair it, and run the test.',
    passed: 'passed',
    unknown: (name: string) => `There is no lab "${name}". Pick one above.`,
  },
  {
    title: '实验',
    about: '每个实验里都藏着一个实现 Paxos 时常犯的错误。把它改对，再运行测试。',
    passed: '已通过',
    unknown: (name: string) => `没有实验“${name}”，请从上面选一个。`,
  },
);

export function Labs(): JSX.Element {
  const words = TEXT.value;
  const [, wanted = '1'] = route.value.path;
  const current = LABS.find(({ number }) => String(number) === wanted);
  return (
    <div class="labs stack">
      <div class="row labs-title">
        <h1>{words.title}</h1>
        <p class="dim">{words.about}</p>
      </div>
      <nav class="labs-list" aria-label={words.title}>
        {LABS.map((lab) => (
          <a
            key={lab.number}
            href={linkTo(['labs', String(lab.number)])}
            aria-current={lab === current ? 'page' : undefined}
          >
            <b>{lab.number}</b> <span class="labs-name">{lab.title[language.value]}</span>
            {hasPassed(lab) && (
              <span class="badge good">
                <span class="hidden-text">{words.passed}</span>
              </span>
            )}
          </a>
        ))}
      </nav>
      {current === undefined ? (
        <Notice tone="warn">{words.unknown(wanted)}</Notice>
      ) : (
        <LabPage key={current.number} lab={current} />
      )}
    </div>
  );
}
