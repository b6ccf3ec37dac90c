/**
 * Loaded into a replica with `node --import`: after the scrub at its start, the next one comes after
 * the longest pause, an hour. Otherwise it would begin after a minute, and slow down whichever
 * system had its turn. The pause is no setting, so it is changed as Node loads the server's bundle.
 * If that fails, the replica ends.
 */
import { Module } from 'node:module';

type Compile = (this: unknown, source: string, file: string, ...rest: unknown[]) => unknown;

const BUNDLE = '/bundle/replica-process.js';
const SHORTEST_PAUSE = /(scrub: \{[^}]*minPauseMs: )[^,]+/;
const LOAD_LIMIT_MS = 50_000;

const unchanged = setTimeout(() => {
  throw new Error(`late-scrub: the replica has not loaded ${BUNDLE}`);
}, LOAD_LIMIT_MS).unref();
const compile: Compile = Reflect.get(Module.prototype, '_compile');
const compileChanged: Compile = function (source, file, ...rest) {
  if (!file.endsWith(BUNDLE)) return compile.call(this, source, file, ...rest);
  const changed = source.replace(SHORTEST_PAUSE, '$1Infinity');
  if (changed === source) throw new Error(`late-scrub: ${file} has no scrub.minPauseMs`);
  clearTimeout(unchanged);
  return compile.call(this, changed, file, ...rest);
};
Reflect.set(Module.prototype, '_compile', compileChanged);
