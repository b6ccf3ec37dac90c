/** A figure in which the user picks two groups of acceptors, to see that majorities overlap. */
import { type Signal, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { scenarioNamed } from '../../../course/catalogue.ts';
import { readStory } from '../../../course/engine/scenario.ts';
import { majorities } from '../../../paxos/membership.ts';
import { texts } from '../../app/language.ts';
import { PlainRun } from './plain-run.tsx';

const TEXT = texts(
  {
    label: 'Try to pick two quorums that have no acceptor in common.',
    voted: 'vote for P1',
    asked: 'P2 asks later',
    run: 'The run with these two groups',
    small: 'One group is too small. A quorum is at least three of the five.',
    shared: (names: readonly string[]) =>
      `In both quorums: ${names.join(', ')}. So the earlier vote is reported.`,
  },
  {
    label: '试着选出两个没有共同成员的多数派。',
    voted: '投票给 P1',
    asked: '随后被 P2 问到',
    run: '按这两组运行的过程',
    small: '有一组太小了：五个接受者里，至少三个才是多数派。',
    shared: (names) => `${names.join('、')} 同属两个多数派，所以先前的投票一定会被报告。`,
  },
);

const ACCEPTORS = ['A1', 'A2', 'A3', 'A4', 'A5'];
const QUORUM = majorities(ACCEPTORS.length).phase1;

export function Overlap(): JSX.Element {
  const words = TEXT.value;
  const voted = useSignal(ACCEPTORS.slice(0, QUORUM));
  const asked = useSignal(ACCEPTORS.slice(-QUORUM));
  const shared = ACCEPTORS.filter(
    (name) => voted.value.includes(name) && asked.value.includes(name),
  );
  const areQuorums = Math.min(voted.value.length, asked.value.length) >= QUORUM;
  const script = `
    processes P1 P2 ${ACCEPTORS.join(' ')}
    round P2 1
    propose P1 cat to ${(areQuorums ? voted.value : ACCEPTORS).join(' ')}
    wait 9
    propose P2 dog to ${(areQuorums ? asked.value : ACCEPTORS).join(' ')}
    wait 9`;
  const scenario = useMemo(() => readStory({ ...scenarioNamed('sandbox'), script }), [script]);
  return (
    <figure class="course-box" aria-label={words.label}>
      <div class="course-overlap">
        <p class="dim">{words.label}</p>
        <Group label={words.voted} members={voted} shared={shared} />
        <Group label={words.asked} members={asked} shared={shared} />
        <p role="status">{areQuorums ? words.shared(shared) : words.small}</p>
      </div>
      {areQuorums && <PlainRun key={script} scenario={scenario} label={words.run} />}
    </figure>
  );
}

function Group(props: {
  readonly label: string;
  readonly members: Signal<string[]>;
  readonly shared: readonly string[];
}): JSX.Element {
  const { label, members, shared } = props;
  const toggle = (name: string): void => {
    const old = members.value;
    members.value = old.includes(name) ? old.filter((each) => each !== name) : [...old, name];
  };
  return (
    <div role="group" aria-label={label}>
      {ACCEPTORS.map((name) => (
        <button
          key={name}
          type="button"
          class={shared.includes(name) ? 'course-shared' : ''}
          aria-pressed={members.value.includes(name)}
          onClick={() => toggle(name)}
        >
          {name}
        </button>
      ))}
      <span>{label}</span>
    </div>
  );
}
