/** Run counts and timeouts for testing the user's code. */
import type { Bilingual } from '../labs.ts';

/** Acceptor counts to test. Four catches code that mistakes exactly half for a majority. */
export const SIZES = [3, 4, 5];
export const SEEDS = 500;
export const RANDOM_RUNS = SIZES.length * SEEDS;
/** Timeout for one run, which normally takes less than a millisecond. */
export const RUN_SECONDS = 3;
export const TEST_SECONDS = 60;

export const ENDLESS: Bilingual = {
  en: `Your code did not return within ${RUN_SECONDS} seconds. Look for an endless loop.`,
  'zh-CN': `你的代码过了 ${RUN_SECONDS} 秒还没有返回，请检查是否有死循环。`,
};

export const TOO_SLOW: Bilingual = {
  en: `The test did not end within ${TEST_SECONDS} seconds. Look for a very long loop.`,
  'zh-CN': `测试过了 ${TEST_SECONDS} 秒仍未结束，请检查是否有耗时过长的循环。`,
};

export const PASSED: Bilingual = {
  en: `Your code kept the rules in ${RANDOM_RUNS} runs with lost, late and repeated messages.`,
  'zh-CN': `在 ${RANDOM_RUNS} 次有消息丢失、延迟和重复的运行中，你的代码都遵守了规则。`,
};
