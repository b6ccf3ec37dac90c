/** Which folder may import which, and that no import goes in a circle. Types count too. */
import path from 'node:path';
import { importsOf, type SourceFile } from './source.ts';

/** The folders in order. A folder may only import from those before it. */
export const ORDER = [
  'src/runtime',
  'src/paxos',
  'src/kv',
  'src/levels',
  'src/notices',
  'src/config',
  'src/certificates',
  'src/storage',
  'src/applier',
  'src/transport',
  'src/upgrade',
  'src/repair',
  'src/replica',
  'src/host',
  'src/monitoring',
  'src/api',
  'src/client',
  'src/http',
  'src/etcd',
  'src/process',
  'src/server',
  'src/recovery',
  'src/backup',
  'src/course',
  'src/dev',
  'src/embed',
  'src/cli',
  'src/kubernetes',
  'src/ui',
  'src',
  'test/harness/memory-storage',
  'test/harness/checkers',
  'test/harness/explorer',
  'test/harness/simulator',
  'test/harness/mutants',
  'test/harness/lesson',
  'test/harness/processes',
  'test/harness/etcd-wire',
  'test/harness/http2',
  'test/harness/compatibility',
  'test/harness/torture',
  'scripts/bench',
  'scripts/lab',
  'scripts/package',
  'scripts/check',
  'scripts/pictures',
  'scripts',
];

/** Folders that may only import from these. */
const ONLY: Readonly<Record<string, readonly string[]>> = {
  'src/client': [],
  'src/ui': ['src/runtime', 'src/paxos', 'src/notices', 'src/client', 'src/course'],
  'src/kv': ['src/runtime'],
};

/** What a port shares with the other is in `src/api`. */
const NEVER: Readonly<Record<string, string>> = { 'src/etcd': 'src/http' };

/** Tests may import everything, and nothing but tests imports them. */
export function isTest(file: string): boolean {
  return /^test\/(?!harness\/)|^test\/harness\/[^/]+\/tests\//.test(file);
}

/** `src/kv/item.ts` is in `src/kv`, and `src/main.ts` in `src`. */
export function folderOf(file: string): string {
  if (isTest(file)) return 'tests';
  const depth = file.startsWith('test/') ? 3 : 2;
  return path.posix.dirname(file).split('/').slice(0, depth).join('/');
}

export function wrongImports(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap((file) => {
    const folder = folderOf(file.path);
    if (folder === 'tests') return [];
    if (!ORDER.includes(folder)) return [`${file.path}: add ${folder} to ORDER`];
    const allowed = [folder, ...(ONLY[folder] ?? ORDER.slice(0, ORDER.indexOf(folder)))].filter(
      (name) => name !== NEVER[folder],
    );
    return importedFiles(file)
      .filter((target) => !allowed.includes(folderOf(target)))
      .map((target) => `${file.path} imports ${target}`);
  });
}

/** Each circle as `a -> b -> a`. */
export function importCircles(files: readonly SourceFile[]): readonly string[] {
  const imports = new Map(files.map((file) => [file.path, importedFiles(file)]));
  const done = new Set<string>();
  const visit = (file: string, trail: readonly string[]): readonly string[] => {
    if (trail.includes(file)) return [[...trail.slice(trail.indexOf(file)), file].join(' -> ')];
    if (done.has(file)) return [];
    done.add(file);
    return (imports.get(file) ?? []).flatMap((target) => visit(target, [...trail, file]));
  };
  return files.flatMap((file) => visit(file.path, []));
}

function importedFiles(file: SourceFile): readonly string[] {
  return importsOf(file.text)
    .filter((name) => name.startsWith('.'))
    .map((name) => path.posix.join(path.posix.dirname(file.path), name));
}
