/**
 * The house rules that oxlint cannot check; .oxlintrc.json has the others. Each returns its
 * violations, so that tests can show that it finds something.
 */
import { folderOf } from './imports.ts';
import { importsOf, type SourceFile } from './source.ts';

/** These folders get time and randomness from outside, so that they can be simulated. */
const PURE_FOLDERS = [
  ...['paxos', 'levels', 'kv', 'applier', 'repair', 'replica', 'host'].map((name) => `src/${name}`),
  ...['checkers', 'explorer', 'simulator'].map((name) => `test/harness/${name}`),
];
/** The harness's command lines read files and start threads, and backups need promises. */
const EXEMPT = /^test\/harness\/[^/]+\/(command|backups)\//;
const FORBIDDEN_FOLDERS =
  /\/(utils?|helpers?|interfaces|types|managers?|services?|common|misc|shared)\//;

export function impureImports(files: readonly SourceFile[]): readonly string[] {
  return files
    .filter((file) => PURE_FOLDERS.includes(folderOf(file.path)) && !EXEMPT.test(file.path))
    .flatMap((file) =>
      importsOf(file.text)
        .filter((name) => !name.startsWith('.'))
        .map((name) => `${file.path} imports ${name}`),
    );
}

/** A barrel file only re-exports from other files. */
export function barrels(files: readonly SourceFile[]): readonly string[] {
  return files
    .filter(({ path: file, text }) => file.endsWith('/index.ts') || isBarrel(text))
    .map(({ path: file }) => `${file} is a barrel`);
}

function isBarrel(text: string): boolean {
  const rest = text.replaceAll(/^export (type )?(\*|\{)[^;]* from '.*';/gm, '');
  return rest !== text && !/^\w/m.test(rest);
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

const HOOK_ON_IMPORT =
  /^(?:(?:export )?const .+ = )?(?:(?:before|after)(?:All|Each)|sharedCluster)\(/;
const SETUP_FILE = 'test/http/openapi/watch-responses.ts';

/** A worker loads a helper once, so only the first test file that imports it would get its hooks. */
export function hooksOnImport(files: readonly SourceFile[]): readonly string[] {
  return files
    .filter(({ path: file }) => !file.endsWith('.test.ts') && file !== SETUP_FILE)
    .flatMap(({ path: file, text }) =>
      matchingLines(text, HOOK_ON_IMPORT).map((line) => `${file}: ${line}`),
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
    return matchingLines(text, call).map((line) => `${file}: ${line} (use ${HTTP2_TEARDOWN})`);
  });
}

const WORDED = String.raw`\b(reasons?|warnings?|detail|problems)`;
const BY_WORDING = new RegExp(
  String.raw`${WORDED}(\.text)?\??\.(includes|startsWith|endsWith|match)\(|[A-Z/]\.(test|exec)\([\w.]*${WORDED}(\.text)?\)`,
);

/** A program decides by the code of a notice, because its text may change. This goes by names. */
export function decisionsByWording(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path: file, text }) =>
    matchingLines(text, BY_WORDING).map((line) => `${file}: ${line} (use hasCode)`),
  );
}

export function vagueFolders(files: readonly SourceFile[]): readonly string[] {
  return files
    .filter((file) => FORBIDDEN_FOLDERS.test(`/${file.path}`))
    .map((file) => `${file.path}: name the folder after its subject`);
}

function matchingLines(code: string, pattern: RegExp): readonly string[] {
  return code
    .split('\n')
    .filter((line) => pattern.test(line))
    .map((line) => line.trim());
}
