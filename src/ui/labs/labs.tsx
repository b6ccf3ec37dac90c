/** Presents the labs. They run in a checkout, with `npm run lab`. */
import type { JSX } from 'preact';
import { language, texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { Command } from '../cluster/command.tsx';
import { type Lab, LABS, LABS_FOLDER } from '../../course/labs.ts';

const TEXT = texts(
  {
    title: 'Labs',
    about:
      'Each lab is a short TypeScript file with a mistake that people really make when they implement Paxos. You repair it.',
    steps: [
      <>
        In a checkout of Synod, run <code>npm ci</code> once.
      </>,
      'Run the command of a lab. It creates your file, tests it, and shows the messages that lead to the mistake.',
      'Edit the file and run the command again. Only its behaviour counts, so write it any way you like.',
    ],
    command: (lab: number) => `npm run lab -- ${lab}`,
    hint: 'Hint',
    scenario: (lab: number) => `Watch a scenario for lab ${lab}`,
  },
  {
    title: '实验',
    about: '每个实验都是一小段 TypeScript，里面有一个实现 Paxos 时常犯的错误，等你来修。',
    steps: [
      <>
        在 Synod 的源码目录里先运行一次 <code>npm ci</code>。
      </>,
      '运行实验的命令。它会生成你的文件并进行测试，再画出导致错误的消息序列。',
      '修改文件，再运行一次。测试只看行为，怎么写由你决定。',
    ],
    command: (lab: number) => `npm run lab -- ${lab} --lang zh`,
    hint: '提示',
    scenario: (lab: number) => `观看与实验 ${lab} 相关的场景`,
  },
);

export function Labs(): JSX.Element {
  const { about, steps, title } = TEXT.value;
  return (
    <>
      <h1>{title}</h1>
      <p>{about}</p>
      <ol>
        {steps.map((step, index) => (
          <li key={index}>{step}</li>
        ))}
      </ol>
      <div class="cards labs">
        {LABS.map((lab) => (
          <LabCard key={lab.number} lab={lab} />
        ))}
      </div>
    </>
  );
}

function LabCard({ lab }: { readonly lab: Lab }): JSX.Element {
  const words = TEXT.value;
  return (
    <article class="card">
      <h2>{`${lab.number}. ${lab.title[language.value]}`}</h2>
      <p>{lab.task[language.value]}</p>
      <p>
        <code>{`${LABS_FOLDER}/${lab.file}`}</code>
      </p>
      <Command text={words.command(lab.number)} />
      <details>
        <summary>{words.hint}</summary>
        <p>{lab.hint[language.value]}</p>
        <a href={linkTo(['learn', lab.scenario])}>{words.scenario(lab.number)}</a>
      </details>
    </article>
  );
}
