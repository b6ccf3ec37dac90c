/** The standalone file: the package in a folder, with a Node and a `bin/synod` that runs it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { UsageError } from '../../src/process/exit-status.ts';

interface SelfContainedNode {
  readonly type: 'self-contained';
  readonly program: string;
  readonly licence: string;
  readonly version: string;
  readonly arch: string;
  readonly needsLibatomic: boolean;
}

type InspectedNode = SelfContainedNode | { readonly type: 'unfit'; readonly why: string };

/** The libraries of glibc and GCC. A minimal system has all but libatomic. */
const SYSTEM_LIBRARY = /^lib(?:c|m|dl|rt|pthread|stdc\+\+|gcc_s|atomic)\.so/;
/** From the folder of `node`: in an unpacked build from nodejs.org, and in a system's package. */
const LICENCES = ['../LICENSE', '../share/doc/nodejs/LICENSE', '../share/doc/node/LICENSE'];

/**
 * Node is outside `bin`, so that a PATH with that folder gains no `node`. Programs that Synod starts
 * get the user's variables: the script sets none, and bash passes on names like `a.b`, which dash
 * drops. With -p, bash reads no start-up file.
 */
const LAUNCHER = `#!/bin/bash -p
# With all links resolved, a running process keeps its files when install.sh switches versions.
set -- "$(command -p readlink -f -- "$0")" "$@"
if [ ! -e "\${1%/bin/*}/libexec/node" ]; then
  echo "synod: $0 runs only in its unpacked folder: link to bin/synod there, instead of copying it" >&2
  exit 127
fi
exec "\${1%/bin/*}/libexec/node" "\${1%/bin/*}/dist/cli/synod.cjs" "\${@:2}"
`;

/**
 * Before 0.7.0, install.sh gives any file to npm, which would ignore the Node in this one. With this
 * text as the manifest's `os`, npm refuses the file and prints the text.
 */
const NOT_FOR_NPM = 'not npm: install this file with the config/install.sh that is inside it';

/** Throws unless `given` is a Node that can run Synod on this machine. */
export function inspectNode(given: string): InspectedNode {
  const question = '[process.versions.node, process.arch, process.execPath].join(" ")';
  const { stdout } = spawnSync(given, ['-p', question], { encoding: 'utf8' });
  const [, version, arch, program] = /^([\d.]+) (\w+) (.+)\n$/.exec(stdout) ?? [];
  if (version === undefined || arch === undefined || program === undefined) {
    throw new UsageError(
      `${given} is not a Node that runs on this machine`,
      'name the program itself:  --node FOLDER/bin/node',
    );
  }
  const oldest = JSON.parse(readFileSync('package.json', 'utf8')).engines.node.replace('>=', '');
  if (version.localeCompare(oldest, 'en', { numeric: true }) < 0)
    throw new UsageError(`${given} is Node ${version}, but Synod needs ${oldest} or later`);

  const unfit = (why: string): InspectedNode => ({ type: 'unfit', why: `${program} ${why}` });
  if (process.platform !== 'linux') return unfit('is not a Node for Linux');
  const linked = spawnSync('ldd', [program], { encoding: 'utf8' });
  if (linked.status !== 0) return unfit('cannot be checked with ldd');
  const libraries: readonly string[] = linked.stdout.match(/(?<=\s)lib\S+(?= =>)/g) ?? [];
  const foreign = libraries.filter((name) => !SYSTEM_LIBRARY.test(name));
  if (foreign.length > 0) return unfit(`is not self-contained, as it needs ${foreign[0]}`);
  const licence = LICENCES.map((name) => path.join(path.dirname(program), name)).find(
    (file) => existsSync(file) && readFileSync(file, 'utf8').startsWith('Node.js'),
  );
  if (licence === undefined) return unfit("lacks Node's LICENSE in the folder above its own");
  const needsLibatomic = libraries.some((name) => name.startsWith('libatomic'));
  return { type: 'self-contained', program, licence, version, arch, needsLibatomic };
}

/** Uses up the folder `staged`, and returns the path of a file beside it. */
export function packStandalone(staged: string, node: SelfContainedNode): string {
  const at = (name: string): string => path.join(staged, name);
  const manifest = JSON.parse(readFileSync(at('package.json'), 'utf8'));
  manifest.os = [NOT_FOR_NPM];
  writeFileSync(at('package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`);
  cpSync(node.program, at('libexec/node'));
  cpSync(node.licence, at('libexec/LICENSE'), { dereference: true });
  mkdirSync(at('bin'));
  writeFileSync(at('bin/synod'), LAUNCHER, { mode: 0o755 });

  // install.sh reads the architecture from the name of this folder.
  const name = `synod-${manifest.version}-linux-${node.arch}`;
  const cwd = path.dirname(staged);
  renameSync(staged, path.join(cwd, name));
  const forAllUsers = ['--owner=0', '--group=0', '--mode=u+w,go=rX'];
  execFileSync('tar', ['-czf', `${name}.tar.gz`, ...forAllUsers, name], { cwd });
  return path.join(cwd, `${name}.tar.gz`);
}
