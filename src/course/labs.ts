/** The list of programming labs, shared by the web UI and `npm run lab`. */
import type { Role } from '../paxos/single-decree/messages.ts';
import type { Language } from './engine/words.ts';

export type Bilingual = Readonly<Record<Language, string>>;

export interface Lab {
  readonly number: 1 | 2 | 3 | 4 | 5;
  readonly file: string;
  readonly role: Role;
  /** Name of the course scenario that helps with this lab. */
  readonly scenario: string;
  readonly title: Bilingual;
  readonly task: Bilingual;
  readonly hint: Bilingual;
}

/** Folder for the user's copies of the exercises. Git, the build and the tests ignore it. */
export const LABS_FOLDER = 'examples/labs';

export const LABS: readonly Lab[] = [
  {
    number: 1,
    file: '1-strict-acceptor.ts',
    role: 'acceptor',
    scenario: 'late-accept',
    title: { en: 'An acceptor that refuses too much', 'zh-CN': '过于严格的接受者' },
    task: {
      en: 'This acceptor accepts only the ballot that it promised, so one lost prepare costs its vote. Make it accept whatever its promise allows.',
      'zh-CN':
        '这个接受者只接受自己承诺过的那个编号，丢一条 prepare 就少一票。请让它接受所有不违背承诺的提案。',
    },
    hint: {
      en: 'A promise only rules out lower ballots. And once it has accepted ballot 5, what should a late accept of ballot 3 do?',
      'zh-CN':
        '承诺只排除更小的编号。再想一想：接受了编号 5 之后，编号 3 的 accept 才到，该怎么办？',
    },
  },
  {
    number: 2,
    file: '2-forgetful-acceptor.ts',
    role: 'acceptor',
    scenario: 'forgetful',
    title: { en: 'An acceptor that forgets', 'zh-CN': '健忘的接受者' },
    task: {
      en: 'This acceptor keeps everything in memory. After a restart, a second value can be chosen. Make it survive a crash between any two messages.',
      'zh-CN':
        '这个接受者把状态全放在内存里，一重启就可能选出第二个值。请让它在任意两条消息之间崩溃都不出错。',
    },
    hint: {
      en: 'Others rely on its promise and on its vote. Write both before you answer, and read them in the constructor.',
      'zh-CN': '别人既依赖它的承诺，也依赖它投的票。回复之前把两者写入磁盘，再在构造函数里读回来。',
    },
  },
  {
    number: 3,
    file: '3-stubborn-proposer.ts',
    role: 'proposer',
    scenario: 'own-value',
    title: { en: 'A proposer that keeps its own value', 'zh-CN': '固执己见的提议者' },
    task: {
      en: 'This proposer collects promises and then proposes its own value, even if another one is already chosen. Make it pick a safe value.',
      'zh-CN': '这个提议者收齐承诺后总是提议自己的值，哪怕别的值已被选定。请让它挑出一个安全的值。',
    },
    hint: {
      en: 'Each promise reports the highest vote of its acceptor. If the votes differ, look at their ballots, and not at which came first or which is most common.',
      'zh-CN':
        '每个承诺都带着接受者编号最大的一票。票不一致时，要看提案编号，而不是到达顺序或票数。',
    },
  },
  {
    number: 4,
    file: '4-careless-proposer.ts',
    role: 'proposer',
    scenario: 'late-duplicate',
    title: { en: 'A proposer that counts every answer', 'zh-CN': '来者不拒的提议者' },
    task: {
      en: 'This proposer counts every promise that arrives, but the network delays and repeats messages. Make it wait for a real majority.',
      'zh-CN': '这个提议者收到一个承诺就算一个，可网络会延迟、重复消息。请让它等到真正的多数派。',
    },
    hint: {
      en: 'There are two mistakes. Which prepare does this promise answer? Has this acceptor answered already?',
      'zh-CN': '错误有两处。这个承诺回复的是哪一条 prepare？这个接受者是不是已经回复过了？',
    },
  },
  {
    number: 5,
    file: '5-hasty-learner.ts',
    role: 'learner',
    scenario: 'left-behind',
    title: { en: 'A learner that decides too early', 'zh-CN': '过早下结论的学习者' },
    task: {
      en: 'This learner announces a value once a majority has voted for it. That sounds right, but another value can still be chosen. Make it announce only a chosen value.',
      'zh-CN':
        '只要多数派给某个值投过票，这个学习者就宣布结果。听起来没错，但最终被选定的仍可能是别的值。请让它只宣布已被选定的值。',
    },
    hint: {
      en: 'A majority must accept the same proposal, and a proposal is more than its value. Votes can arrive twice, and in any order.',
      'zh-CN': '多数派接受的必须是同一个提案，而提案不只包含值。另外，票可能重复，也可能乱序到达。',
    },
  },
];
