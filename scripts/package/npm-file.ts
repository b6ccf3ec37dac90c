/** The npm file: what `npm pack` makes, without the files of dependencies that Node never loads. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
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
 * Builds for bundlers, browsers or this machine alone, with the name of their package. LevelDB's
 * source stays, because classic-level compiles it where it has no binary.
 */
const UNUSED_BUILDS = [
  /^@(?:aws-sdk|smithy)\/[^/]+\/dist-es\//,
  /^@opentelemetry\/[^/]+\/build\/(?:esm|esnext)\//,
  /^tsyringe\/dist\/esm/,
  /^protobufjs\/dist\//,
  /^diff\/dist\//,
  /^yaml\/browser\//,
  /^liquidjs\/dist\/(?!liquid\.node\.js$)/,
  /^ignore\/legacy\.js$/,
  /^re2js\/build\/(?!index\.c?js$)/,
  /^classic-level\/build\//,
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

/** Leaves out links, as npm does. */
function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const name = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return filesIn(name);
    return entry.isFile() ? [name] : [];
  });
}

/**
 * Returns a new folder in `scratch` with the files that ship. npm chooses only Synod's own files,
 * in a copy without `node_modules`, because npm 12 takes minutes to pack bundled dependencies.
 */
export function stagePackage(scratch: string): string {
  const own = path.join(scratch, 'own');
  const listed: readonly string[] = JSON.parse(readFileSync('package.json', 'utf8')).files;
  const isShipped = (name: string): boolean =>
    /^(?:package\.json$|README|LICENSE)/.test(name) ||
    listed.some((pattern) => pattern.split('/')[0] === name);
  for (const name of readdirSync('.').filter(isShipped))
    cpSync(name, path.join(own, name), { recursive: true });
  const pack = ['pack', '--loglevel=error', '--ignore-scripts'];
  const packed = execFileSync('npm', pack, { cwd: own, encoding: 'utf8' }).trim();
  execFileSync('tar', ['-xzf', path.join(own, packed), '-C', scratch]);

  const staged = path.join(scratch, 'package');
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  const bundled = Object.keys(packages).filter((place) => packages[place].inBundle === true);
  const missing = bundled.find((place) => !existsSync(place));
  if (missing !== undefined) throw new Error(`${missing} is missing: run "npm ci"`);
  for (const file of new Set(bundled.flatMap(filesIn)))
    if (!isLeftOut(file)) cpSync(file, path.join(staged, file));
  return staged;
}

/** Returns the path of a file beside the folder `staged`. */
export function packForNpm(staged: string): string {
  const cwd = path.dirname(staged);
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  const target = path.join(cwd, `synod-${version}.tgz`);
  const names = filesIn(staged).map((file) => `${path.relative(cwd, file)}\n`);
  execFileSync('chmod', ['-R', 'go=rX', staged]);
  // Without the variable, the tar of macOS adds files with extended attributes.
  const env = { ...process.env, COPYFILE_DISABLE: '1' };
  execFileSync('tar', ['-czf', target, '-T', '-'], { cwd, env, input: names.join('') });
  return target;
}
