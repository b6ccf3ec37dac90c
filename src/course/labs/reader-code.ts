/** Runs the user's code, once `npm run lab` or the web UI has compiled it. */
import type { Bilingual } from '../labs.ts';
import type { Instance } from './roles.ts';
import { valueText } from './value-text.ts';

/** The name of the compiled code in stack traces. */
export const COMPILED = 'compiled-lab';
const IN_STACK = new RegExp(`${COMPILED}:(\\d+):(\\d+)`);
const MAX_PRINTED_CHARS = 1_000;

/** A mistake found in the user's lab code. */
export interface Mistake {
  /** A one-line description of the mistake, optionally followed by the underlying error message. */
  readonly text: Bilingual;
  readonly place?: Place | undefined;
}

export interface Place {
  /** The source file. Absent in the web UI, which has only one. */
  readonly file?: string;
  /** 1-based line number. */
  readonly line: number;
}

/** Thrown when the user's lab code fails to load or cannot keep running. */
export class CodeError extends Error {
  override readonly name = 'CodeError';
  readonly mistake: Mistake;

  constructor(text: Bilingual, place?: Place) {
    super(text.en);
    this.mistake = { text, place };
  }
}

export interface Compiled {
  /** Evaluates the compiled module, which populates `exports`. */
  readonly load: (exports: object, console: object) => void;
  /** Maps a position in the compiled code back to the source. */
  readonly placeOf: (line: number, column: number) => Place | undefined;
}

/**
 * Instantiates a class exported by the user's code. `print` receives its console output. Both this
 * function and the returned one can throw `CodeError`.
 */
export function instantiate(
  code: Compiled,
  { args, name }: { readonly name: string; readonly args: readonly unknown[] },
  print: (line: string) => void,
): Instance {
  const log = (...values: readonly unknown[]): void => {
    const texts = values.map((value) => (typeof value === 'string' ? value : valueText(value)));
    print(texts.join(' ').slice(0, MAX_PRINTED_CHARS));
  };
  const exports: Record<string, unknown> = {};
  // Reload the module for each instance, so that module variables cannot survive a simulated crash.
  guarded(code, () =>
    code.load(exports, { ...console, log, info: log, debug: log, warn: log, error: log }),
  );
  const Class = exports[name];
  if (typeof Class !== 'function') throw missing(`export class ${name}`);
  const object: Record<string, unknown> = guarded(code, () => Reflect.construct(Class, args));
  return (method, ...values) => {
    const found = object[method];
    if (typeof found !== 'function') throw missing(`${name}.${method}()`);
    return guarded(code, () => Reflect.apply(found, object, values));
  };
}

export function notCompiled(problem: string, place?: Place): CodeError {
  return new CodeError(
    { en: `Your code does not compile:\n${problem}`, 'zh-CN': `你的代码无法编译：\n${problem}` },
    place,
  );
}

function guarded<T>(code: Compiled, call: () => T): T {
  try {
    return call();
  } catch (error) {
    if (error instanceof CodeError) throw error;
    const found = error instanceof Error ? IN_STACK.exec(error.stack ?? '') : null;
    const problem = valueText(error).slice(0, MAX_PRINTED_CHARS);
    throw new CodeError(
      { en: `Your code threw an error:\n${problem}`, 'zh-CN': `你的代码抛出了异常：\n${problem}` },
      found === null ? undefined : code.placeOf(Number(found[1]), Number(found[2])),
    );
  }
}

function missing(what: string): CodeError {
  return new CodeError({
    en: `Your code must have "${what}".`,
    'zh-CN': `你的代码里缺少“${what}”。`,
  });
}
