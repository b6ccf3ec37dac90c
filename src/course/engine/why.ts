/** Why each moment of a play happened: a sentence, the rule, the paper, and the line of source. */
import type { Why } from './play.ts';
import type { Language } from './words.ts';
import { WHY_FAULTS } from './why-faults.ts';
import { WHY_LOG } from './why-log.ts';
import { WHY_SINGLE } from './why-single.ts';

/** What a sentence can name. */
export interface Story {
  readonly who: string;
  readonly ballot: string;
  /** The higher ballot that the acceptor has promised. */
  readonly promised: string;
  readonly value: string;
  /** The value that the proposer itself wanted. */
  readonly own: string;
  readonly have: number;
  readonly need: number;
}

export interface Explanation extends Omit<Why, 'sentence'> {
  readonly en: (story: Story) => string;
  readonly 'zh-CN': (story: Story) => string;
}

const EXPLANATIONS = { ...WHY_SINGLE, ...WHY_LOG, ...WHY_FAULTS };

export interface Reason extends Partial<Story> {
  readonly name: keyof typeof EXPLANATIONS;
}

const NOBODY: Story = {
  who: '',
  ballot: '',
  promised: '',
  value: '',
  own: '',
  have: 0,
  need: 0,
};

export function explain({ name, ...details }: Reason, language: Language): Why {
  const { en, 'zh-CN': chinese, ...why }: Explanation = EXPLANATIONS[name];
  const tell = language === 'en' ? en : chinese;
  return { ...why, sentence: tell({ ...NOBODY, ...details }) };
}
