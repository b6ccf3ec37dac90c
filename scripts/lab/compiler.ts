/** Compiles the reader's file, and those that it imports. Node 20 cannot load TypeScript by itself. */
import { createRequire, SourceMap } from 'node:module';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { compileFunction } from 'node:vm';
import { build } from 'rolldown';
import { COMPILED, type Compiled, notCompiled } from '../../src/course/labs/reader-code.ts';

/** Throws `CodeError`. */
export async function compile(file: string): Promise<Compiled> {
  const { module, map } = await bundle(file);
  const require = createRequire(file);
  return {
    load: (exports, console) => module(exports, require, console),
    placeOf(line, column) {
      const entry = map?.findEntry(line - 1, column - 1);
      if (entry === undefined || !('originalSource' in entry)) return undefined;
      return { file: path.basename(entry.originalSource), line: entry.originalLine + 1 };
    },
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
      module: compileFunction(code, ['exports', 'require', 'console'], { filename: COMPILED }),
      map: map ? new SourceMap(JSON.parse(map.toString())) : undefined,
    };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw notCompiled(
      stripVTControlCharacters(error.message)
        .replace(/^Build failed.*/, '')
        .trim(),
    );
  }
}
