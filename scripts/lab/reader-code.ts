/** Compiles and runs the reader's file. Node 20 cannot load TypeScript by itself. */
import { createRequire, SourceMap } from 'node:module';
import path from 'node:path';
import { format, stripVTControlCharacters } from 'node:util';
import { compileFunction } from 'node:vm';
import { build } from 'rolldown';
import type { Bilingual } from '../../src/course/labs.ts';
import type { Instance } from './roles.ts';

/** The name of the compiled code in stack traces. */
const COMPILED = 'compiled-lab';

/** The reader's code cannot run, or cannot continue. */
export class CodeError extends Error {
  override readonly name = 'CodeError';
  readonly text: Bilingual;

  constructor(text: Bilingual) {
    super(text.en);
    this.text = text;
  }
}

/** Creates an object of an exported class. `print` gets what the code writes to the console. */
export type ReaderCode = (
  name: string,
  args: readonly unknown[],
  print: (line: string) => void,
) => Instance;

/** Throws `CodeError`, and so does everything that it returns. */
export async function compile(file: string): Promise<ReaderCode> {
  const { load, map } = await bundle(file);
  const require = createRequire(file);
  return (name, args, print) => {
    const log = (...values: readonly unknown[]): void => print(format(...values));
    const exports: Record<string, unknown> = {};
    // Each object gets a new module, so that not even a variable of the module survives a crash.
    guarded(map, () =>
      load(exports, require, { ...console, log, info: log, debug: log, warn: log, error: log }),
    );
    const Class = exports[name];
    if (typeof Class !== 'function') throw missing(`export class ${name}`);
    const object: Record<string, unknown> = guarded(map, () => Reflect.construct(Class, args));
    return (method, ...values) => {
      const found = object[method];
      if (typeof found !== 'function') throw missing(`${name}.${method}()`);
      return guarded(map, () => Reflect.apply(found, object, values));
    };
  };
}

async function bundle(file: string) {
  try {
    const { output } = await build({
      input: file,
      cwd: path.dirname(file),
      platform: 'node',
      logLevel: 'silent',
      treeshake: false,
      tsconfig: false,
      transform: { target: 'node20' },
      write: false,
      output: { format: 'cjs', exports: 'named', strict: true, sourcemap: 'hidden' },
    });
    const [{ code, map }] = output;
    return {
      load: compileFunction(code, ['exports', 'require', 'console'], { filename: COMPILED }),
      map: map ? new SourceMap(JSON.parse(map.toString())) : undefined,
    };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const problem = stripVTControlCharacters(error.message)
      .replace(/^Build failed.*/, '')
      .trim();
    throw new CodeError({
      en: `Your file does not compile:\n${problem}`,
      'zh-CN': `你的文件无法编译：\n${problem}`,
    });
  }
}

function guarded<T>(map: SourceMap | undefined, call: () => T): T {
  try {
    return call();
  } catch (error) {
    const problem = `${String(error)}${sourceLineOf(error, map)}`;
    throw new CodeError({
      en: `Your code threw an error:\n${problem}`,
      'zh-CN': `你的代码抛出了异常：\n${problem}`,
    });
  }
}

/** The file and line in the reader's source, if the error has a stack. */
function sourceLineOf(error: unknown, map: SourceMap | undefined): string {
  const stack = error instanceof Error ? error.stack : undefined;
  const found = new RegExp(`${COMPILED}:(\\d+):(\\d+)`).exec(stack ?? '');
  const entry = found && map?.findEntry(Number(found[1]) - 1, Number(found[2]) - 1);
  if (!entry || !('originalSource' in entry)) return '';
  return ` (${path.basename(entry.originalSource)}:${entry.originalLine + 1})`;
}

function missing(what: string): CodeError {
  return new CodeError({
    en: `Your file must have "${what}".`,
    'zh-CN': `你的文件里缺少“${what}”。`,
  });
}
