/** Strips the types from the user's code, and tests it as `npm run lab` does. */
import { transform } from 'sucrase';
import {
  CodeError,
  COMPILED,
  type Compiled,
  notCompiled,
} from '../../../course/labs/reader-code.ts';
import { findFailure } from '../../../course/labs/search.ts';
import type { Job, Report } from './messages.ts';

const REPORT_EVERY_MS = 100;
/** Matches the `(line:column)` suffix of an error message from the sucrase compiler. */
const POSITION = / \((\d+):\d+\)$/;

addEventListener('message', ({ data, ports: [port] }: MessageEvent<Job>) => {
  const report = (message: Report): void => port?.postMessage(message);
  // Report syntax errors that sucrase misses from the global error handler, because the browser
  // provides their line number only when they are uncaught.
  addEventListener('error', (event) => {
    event.preventDefault();
    const { error, lineno } = event;
    report({ type: 'failed', failure: explained(error, lineno).mistake });
  });
  report({ type: 'running', runs: 0 });
  let runs = 0;
  let reportedAt = performance.now();
  const failure = findFailure(data.lab, compile(data.source), (run) => {
    run();
    runs += 1;
    if (performance.now() < reportedAt + REPORT_EVERY_MS) return;
    reportedAt = performance.now();
    report({ type: 'running', runs });
  });
  report(failure === undefined ? { type: 'passed' } : { type: 'failed', failure });
});

/** Compiles the user's TypeScript. Line numbers are preserved, so no source map is needed. */
function compile(source: string): Compiled {
  const { code } = transform(source, {
    transforms: ['typescript', 'imports'],
    disableESTransforms: true,
  });
  const script = `(function (exports, require, console) {${code}\n})\n//# sourceURL=${COMPILED}`;
  // oxlint-disable-next-line no-eval -- the sandbox exists to run the user's code
  const module: (...args: readonly unknown[]) => void = globalThis.eval(script);
  return {
    load: (exports, console) => module(exports, refuseImport, console),
    placeOf: (line) => ({ line }),
  };
}

function refuseImport(name: string): never {
  throw new CodeError({
    en: `In the browser, a lab is one file. It cannot import "${name}".`,
    'zh-CN': `在浏览器里，实验只有一个文件，不能导入“${name}”。`,
  });
}

function explained(error: unknown, lineOfBrowser: number): CodeError {
  const problem = String(error);
  if (!(error instanceof SyntaxError)) {
    return new CodeError({
      en: `Your code has stopped the test:\n${problem}`,
      'zh-CN': `你的代码导致测试中断：\n${problem}`,
    });
  }
  const line = Number(POSITION.exec(problem)?.[1] ?? lineOfBrowser);
  return notCompiled(problem.replace(POSITION, ''), { line });
}
