/**
 * The house rules. Each is a function that returns complaints about files, so that tests can show
 * that it finds something.
 */
import path from 'node:path';
import { folderOf } from './imports.ts';
import { codeOf, importsOf, type SourceFile } from './source.ts';

/** These folders get time and randomness from outside, so that they can be simulated. */
const PURE_FOLDERS = [
  ...['paxos', 'kv', 'replica', 'host'].map((name) => `src/${name}`),
  ...['checkers', 'explorer', 'simulator'].map((name) => `test/harness/${name}`),
];
/** The command lines of the simulator and the explorer read files and start threads. */
const COMMAND = /^test\/harness\/[^/]+\/command\//;
/** `process` is also a word in histories, so only uses of Node's `process` object match. */
const IMPURE =
  /(?<!\.)\b(Buffer|Date|performance|console|globalThis|setTimeout|setInterval|setImmediate|queueMicrotask|fetch|crypto|await|async|Promise|process\s*[.[])\b|\bMath\s*\.\s*random\b/;
const FORBIDDEN_FOLDERS =
  /\/(utils?|helpers?|interfaces|types|managers?|services?|common|misc|shared)\//;

export function impurities(files: readonly SourceFile[]): readonly string[] {
  return files
    .filter((file) => PURE_FOLDERS.includes(folderOf(file.path)) && !COMMAND.test(file.path))
    .flatMap((file) => [
      ...importsOf(file.text)
        .filter((name) => !name.startsWith('.'))
        .map((name) => `${file.path} imports ${name}`),
      ...matchingLines(codeOf(file.text), IMPURE).map((line) => `${file.path}: ${line}`),
    ]);
}

/** `as`, `!` and `any` hide errors from the compiler. `as const` does not. */
export function escapesFromTypes(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap((file) => {
    const code = codeOf(file.text).replaceAll(/(import|export)\s[^;]*?\bfrom\b/g, '');
    const escapes = [
      /\bas\s+(?!const\b)\S/,
      /[:<,|&(]\s*any\b(?!\s*[(:])/,
      /[\w)\]]!(?=[.,;)\]}[(\s])(?!\s*=)/,
      /@ts-(ignore|nocheck|expect-error)/,
    ];
    return escapes.flatMap((escape) =>
      matchingLines(code, escape).map((line) => `${file.path}: ${line}`),
    );
  });
}

export function defaultExports(files: readonly SourceFile[]): readonly string[] {
  return files
    .filter(({ text }) => /\bexport\s+default\b|\bas\s+default\b/.test(codeOf(text)))
    .map(({ path: file }) => `${file} has a default export`);
}

/** A barrel file only re-exports from other files. */
export function barrels(files: readonly SourceFile[]): readonly string[] {
  return files
    .filter(({ path: file, text }) => file.endsWith('/index.ts') || isBarrel(codeOf(text)))
    .map(({ path: file }) => `${file} is a barrel`);
}

function isBarrel(code: string): boolean {
  const statements = code.split(';').map((statement) => statement.trim());
  const full = statements.filter((statement) => statement !== '');
  return full.length > 0 && full.every((statement) => /^export\s.*\sfrom\s/s.test(statement));
}

/** The marks are listed here because the rule searches for them. */
export function leftovers(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path: file, text }) => [
    ...matchingLines(text, /\b(TODO|FIXME|XXX|HACK)\b/).map((line) => `${file}: ${line}`),
    ...matchingLines(codeOf(text), /\b(describe|it|test)\s*\.\s*only\b/).map(
      (line) => `${file}: ${line}`,
    ),
  ]);
}

/**
 * V8 may abort if a flag changes after it has started, and which flags do differs by version. This
 * searches strings too, because the code of a worker can be one.
 */
export function runTimeV8Flags(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path: file, text }) =>
    matchingLines(text, /setFlagsFromString|allow[-_]natives[-_]syntax/).map(
      (line) => `${file}: ${line}`,
    ),
  );
}

export function forcedCollections(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path: file, text }) =>
    matchingLines(text, /expose[-_]gc|\bgc(\?\.)?\(|collectGarbage|measureMemory/).map(
      (line) => `${file}: ${line}`,
    ),
  );
}

const HTTP2_PACKAGES = new Set(['node:http2', '@grpc/grpc-js', 'etcd3']);
const HTTP2_TEARDOWN = 'src/cli/keys/copy/http2-teardown.ts';

/** Only one file may end what runs on Node's HTTP/2, and it says why. This goes by names. */
export function unsafeTeardowns(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path: file, text }) => {
    const used = importsOf(text).filter((name) => HTTP2_PACKAGES.has(name));
    if (used.length === 0 || file === HTTP2_TEARDOWN) return [];
    const isLibrary = used.some((name) => name !== 'node:http2');
    const names = `session|stream|response${isLibrary ? '|client|reader|writer' : ''}`;
    const call = new RegExp(String.raw`(${names})s?(\[\w+\])?\??\.(destroy|close)\(`, 'i');
    return matchingLines(codeOf(text), call).map(
      (line) => `${file}: ${line} (use ${HTTP2_TEARDOWN})`,
    );
  });
}

export function badNames(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path: file }) => {
    const name = path.posix.basename(file).replace(/(\.test)?\.(tsx?|mjs)$/, '');
    return [
      ...(FORBIDDEN_FOLDERS.test(`/${file}`) ? [`${file}: a folder is named for a subject`] : []),
      ...(/^[a-z0-9]+(-[a-z0-9]+)*$/.test(name) ? [] : [`${file}: names are in kebab case`]),
    ];
  });
}

function matchingLines(code: string, pattern: RegExp): readonly string[] {
  return code
    .split('\n')
    .filter((line) => pattern.test(line))
    .map((line) => line.trim());
}
