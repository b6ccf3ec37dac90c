/** Translated labels for recorded steps. */
import type { Language } from '../../course/engine/words.ts';
import type { Step } from './recording.ts';
import { sentenceOf } from './sentences.ts';
import { inChinese } from './trace-chinese.ts';

const ENGLISH = {
  sentence: (step: Step) => sentenceOf(step, 'en'),
  /** A role, or a step's title or details, as the viewer shows it. */
  recorded: (text: string) => text,
  lives: { up: 'up', down: 'down', silent: 'no answer' },
  notes: {
    chance: 'dropped',
    cut: 'the link is cut',
    down: 'the receiver is down',
    repeated: 'duplicate',
  },
  quorum: 'completes a quorum',
  chosen: (what: string) => `Chosen: ${what}`,
  violation: (what: string) => `Violation: ${what}`,
};

export type StepWords = typeof ENGLISH;

export const STEP_WORDS: Readonly<Record<Language, StepWords>> = {
  en: ENGLISH,
  'zh-CN': {
    sentence: (step) => sentenceOf(step, 'zh-CN'),
    recorded: inChinese,
    lives: { up: '运行中', down: '已停止', silent: '无响应' },
    notes: { chance: '丢包', cut: '链路已断开', down: '接收方已停止', repeated: '重复消息' },
    quorum: '凑齐多数派',
    chosen: (what) => `被选定：${what}`,
    violation: (what) => `检查未通过：${what}`,
  },
};
