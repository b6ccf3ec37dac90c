/** What `npm run lab` says around its explanations. */
import type { Language } from '../../src/course/engine/words.ts';

const ENGLISH = {
  title: (lab: number, title: string) => `Lab ${lab}: ${title}`,
  begin: 'Begin with: npm run lab -- 1\nAll options: npm run lab -- --help',
  created: (file: string) => `Created your file: ${file}`,
  kept: (file: string) => `Your earlier version is now ${file}`,
  legend:
    'P is a proposer, A an acceptor, L a learner. Messages that are not shown have not arrived.',
  chosen: ([first, second]: readonly string[]): string =>
    second === undefined
      ? `'${first}' is chosen`
      : `TWO VALUES ARE CHOSEN: '${first}' and '${second}'`,
  passed: 'PASSED. ',
  failed: 'FAILED. ',
  failedAt: (step: number) => `FAILED at step ${step}. `,
  outOfMemory: 'Your code ran out of memory. Look for an endless loop.',
  ended: 'The process ended before the test was over. Does your code call process.exit?',
  again: (lab: number, file: string) =>
    `Edit ${file} and run this command again.\nFor a hint: npm run lab -- ${lab} --hint`,
  next: (lab: number) => `Next: npm run lab -- ${lab}`,
  last: "That was the last lab. Compare your code with Synod's, in src/paxos/single-decree.",
};

const CHINESE: typeof ENGLISH = {
  title: (lab, title) => `实验 ${lab}：${title}`,
  begin: '从这里开始：npm run lab -- 1 --lang zh\n全部选项：npm run lab -- --help',
  created: (file) => `已生成你的文件：${file}`,
  kept: (file) => `原来的版本已另存为 ${file}`,
  legend: 'P 是提议者，A 是接受者，L 是学习者。没有画出的消息都未送达。',
  chosen: ([first, second]) =>
    second === undefined ? `'${first}' 被选定` : `两个值都被选定了：'${first}' 和 '${second}'`,
  passed: '通过。',
  failed: '未通过。',
  failedAt: (step) => `未通过，错在第 ${step} 步。`,
  outOfMemory: '你的代码耗尽了内存，请检查是否有死循环。',
  ended: '测试还没结束，进程就退出了。你的代码是不是调用了 process.exit？',
  again: (lab, file) =>
    `请修改 ${file}，然后再运行一次。\n查看提示：npm run lab -- ${lab} --hint --lang zh`,
  next: (lab) => `下一个实验：npm run lab -- ${lab} --lang zh`,
  last: '这是最后一个实验。不妨对照一下 Synod 自己的实现：src/paxos/single-decree。',
};

export const WORDS: Readonly<Record<Language, typeof ENGLISH>> = { en: ENGLISH, 'zh-CN': CHINESE };
