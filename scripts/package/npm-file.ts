/** The npm file: what `npm pack` makes, without the files of dependencies that Node never loads. */
import { execFileSync } from 'node:child_process';
import { readdirSync, rmdirSync, rmSync } from 'node:fs';
import path from 'node:path';

const IN_DEPENDENCY = /^(?:.*\/)?node_modules\/((?:@[^/]+\/)?[^/]+)\/(.+)$/;
const LEGAL = /licen[cs]e|copying|copyright|notice|authors|patents/i;

/** Paths inside any dependency. */
const FOR_DEVELOPMENT = [
  /\.(?:map|[cm]?ts|md|test\.js)$/,
  /^(?:tests?|fixtures?|docs|examples?|benchmarks?)\//,
  /^\./,
];

/**
 * Builds for bundlers and browsers, with the name of their package. LevelDB's source stays, because
 * classic-level compiles it where it has no binary.
 */
const UNUSED_BUILDS = [
  /^@(?:aws-sdk|smithy)\/[^/]+\/dist-es\//,
  /^@opentelemetry\/[^/]+\/build\/(?:esm|esnext)\//,
  /^tsyringe\/dist\/esm/,
  /^protobufjs\/dist\//,
];

/** `file` is a path inside the package. */
export function isLeftOut(file: string): boolean {
  const [, name, inside] = IN_DEPENDENCY.exec(file) ?? [];
  if (inside === undefined || LEGAL.test(path.basename(inside))) return false;
  return (
    FOR_DEVELOPMENT.some((pattern) => pattern.test(inside)) ||
    UNUSED_BUILDS.some((pattern) => pattern.test(`${name}/${inside}`))
  );
}

/** Packs a folder that is already built, and returns the path of the file. */
export function npmPack(folder: string, destination: string): string {
  const args = ['pack', '--loglevel=error', '--ignore-scripts', '--pack-destination', destination];
  const name = execFileSync('npm', args, { cwd: folder, encoding: 'utf8' });
  return path.join(destination, name.trim());
}

/** Returns a new folder in `scratch` with the files that ship. */
export function stagePackage(scratch: string): string {
  execFileSync('tar', ['-xzf', npmPack('.', scratch), '-C', scratch]);
  const staged = path.join(scratch, 'package');
  prune(staged, 'node_modules');
  return staged;
}

function prune(root: string, folder: string): void {
  const place = path.join(root, folder);
  for (const entry of readdirSync(place, { withFileTypes: true })) {
    const name = `${folder}/${entry.name}`;
    if (entry.isDirectory()) prune(root, name);
    else if (isLeftOut(name)) rmSync(path.join(root, name));
  }
  if (readdirSync(place).length === 0) rmdirSync(place);
}
