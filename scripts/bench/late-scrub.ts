/**
 * Loaded into a replica with `node --import`: after the scrub at its start, the next one comes after
 * the longest pause, an hour. Otherwise it would begin after a minute, and slow down whichever
 * system had its turn. The pause is no setting, so it is changed as Node loads the server's bundle.
 * If that fails, the replica ends before the scrub is due.
 */
import { Module } from 'node:module';

type Compile = (this: unknown, source: string, file: string, ...rest: unknown[]) => unknown;

const BUNDLE = '/dist/bundle/';
const SHORTEST_PAUSE = /(scrub: \{[^}]*minPauseMs: )[^,]+/;
const LOAD_LIMIT_MS = 50_000;

const unchanged = setTimeout(() => {
  throw new Error(`late-scrub: no file in ${BUNDLE} has scrub.minPauseMs`);
}, LOAD_LIMIT_MS).unref();
const compile: Compile = Reflect.get(Module.prototype, '_compile');
const compileChanged: Compile = function (source, file, ...rest) {
  if (!file.includes(BUNDLE) || !SHORTEST_PAUSE.test(source))
    return compile.call(this, source, file, ...rest);
  clearTimeout(unchanged);
  return compile.call(this, source.replace(SHORTEST_PAUSE, '$1Infinity'), file, ...rest);
};
Reflect.set(Module.prototype, '_compile', compileChanged);
