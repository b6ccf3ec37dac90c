/**
 * Bundles the web UI that every replica serves at `/ui/`, and the course as one file:
 *
 *   index.html         loads the others
 *   first-HASH.js      runs before the browser paints
 *   page-HASH.css      the styles of all views
 *   page-HASH.js       the frame; each view is a script of its own
 *   sandbox-HASH.html  the frame in which the labs run a reader's code
 *   learn.html         the course alone, with its scripts and style inside
 *
 * Scripts that both pages use are stored only in `learn.html`, and served from there
 * (src/http/web-ui/files.ts). `dist/LICENSES` lists the packages in these files.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'rolldown';

const SOURCE = 'src/ui';
const TARGET = 'dist/ui';
const EXERCISES = 'src/course/labs/exercises';
/** Compiled by tsc, which runs before this script. */
const QUOTATIONS = '../dist/src/course/engine/source-lines.js';
const HASH_LENGTH = 8;
const PLACEHOLDER = /<!--[^>]*-->/;
/** The sandbox's CSP, as in `src/http/web-ui/routes.ts`. A page opened from disk has no headers. */
const SANDBOX_POLICY =
  "default-src 'none'; script-src 'unsafe-inline' 'unsafe-eval'; worker-src blob:";

/** The folders of the packages that have been bundled so far. */
const packages = new Set();

export async function bundleUi() {
  mkdirSync(TARGET, { recursive: true });
  const style = readStyle();
  const first = await scriptOf('first-paint.ts');
  const sandbox = sandboxPage(await scriptOf('labs/sandbox/frame.ts'));
  const chunks = await chunksOf({
    LAB_EXERCISES: readExercises(),
    LAB_SANDBOX: { src: writeHashed('sandbox', 'html', sandbox), srcdoc: sandbox },
    LAB_WORKER: await scriptOf('labs/sandbox/worker.ts'),
    SAMPLE_RUN: read(SOURCE, 'runs/sample-run.jsonl'),
    LINE_NUMBERS: await quotedLineNumbers(),
  });
  const entry = (wanted) => chunks.find(({ isEntry, name }) => isEntry && name === wanted);

  const inCourse = neededBy(entry('learn'), chunks);
  writeHtml('learn.html', [
    `<style>${style}</style>`,
    `<script>${insideHtml(first)}</script>`,
    ...inCourse.map(
      ({ code, fileName }) =>
        `<script type="text/plain" data-file="${fileName}">${insideHtml(code)}</script>`,
    ),
    `<script>${insideHtml(await scriptOf('inner-modules.ts'))}</script>`,
    `<script type="module">import '${entry('learn').fileName}';</script>`,
  ]);

  for (const { code, fileName } of chunks.filter((chunk) => !inCourse.includes(chunk))) {
    writeFileSync(path.join(TARGET, fileName), code);
  }
  // index.html comes last, because the server takes it as the sign of a complete build.
  writeHtml('index.html', [
    `<script src="${writeHashed('first', 'js', first)}"></script>`,
    `<link rel="stylesheet" href="${writeHashed('page', 'css', style)}">`,
    `<script type="module" src="${entry('page').fileName}"></script>`,
  ]);
  writeFileSync('dist/LICENSES', [...packages].map(licenseOf).toSorted().join('\n'));
}

async function bundle(options) {
  const { output } = await build({ ...options, platform: 'browser', write: false });
  for (const id of output.flatMap(({ moduleIds }) => moduleIds)) {
    const [folder] = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? [];
    if (folder !== undefined) packages.add(folder);
  }
  return output;
}

/** Bundles both pages, with one chunk per view. The source has a `declare const` per constant. */
function chunksOf(constants) {
  const define = Object.entries(constants).map(([name, value]) => [name, JSON.stringify(value)]);
  return bundle({
    input: { page: `${SOURCE}/main.tsx`, learn: `${SOURCE}/learn.tsx` },
    transform: { define: Object.fromEntries(define) },
    // Content hashes in the names let browsers cache the files forever.
    output: { format: 'esm', minify: true, entryFileNames: '[name]-[hash].js' },
  });
}

function neededBy(entry, chunks) {
  const needed = new Set([entry]);
  for (const { dynamicImports, imports } of needed) {
    const names = [...imports, ...dynamicImports];
    for (const chunk of chunks) if (names.includes(chunk.fileName)) needed.add(chunk);
  }
  return [...needed];
}

/** Bundles a file into one self-contained script. */
async function scriptOf(file) {
  const output = { format: 'iife', minify: true, codeSplitting: false };
  const [{ code }] = await bundle({ input: `${SOURCE}/${file}`, output });
  return code;
}

/** Finds the lines that the course quotes. A stale quotation fails a test, not the build. */
async function quotedLineNumbers() {
  const { SOURCE_LINES } = await import(QUOTATIONS);
  const numbers = {};
  for (const { code, file } of Object.values(SOURCE_LINES)) {
    const index = read(file)
      .split('\n')
      .findIndex((line) => line.trim() === code);
    if (index !== -1) (numbers[file] ??= {})[code] = index + 1;
  }
  return numbers;
}

function licenseOf(folder) {
  const { name, version } = JSON.parse(read(folder, 'package.json'));
  const file = readdirSync(folder).find((entry) => /^licen[cs]e/i.test(entry));
  if (file === undefined) throw new Error(`${name} is in the web UI, but has no licence file`);
  return `--- ${name} ${version}\n\n${read(folder, file).trim()}\n`;
}

function sandboxPage(frame) {
  return `<!doctype html><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${SANDBOX_POLICY}">
<script>${insideHtml(frame)}</script>`;
}

function readExercises() {
  const names = readdirSync(EXERCISES).toSorted();
  return Object.fromEntries(names.map((name) => [name, read(EXERCISES, name)]));
}

/** `base.css` and `frame.css` first, and then the styles of the views. */
function readStyle() {
  const folder = path.join(SOURCE, 'style');
  const first = ['base.css', 'frame.css'];
  const others = readdirSync(folder).filter((name) => !first.includes(name));
  return [...first, ...others.toSorted()].map((name) => read(folder, name)).join('\n');
}

function writeHashed(name, extension, text) {
  const hash = createHash('sha256').update(text).digest('hex').slice(0, HASH_LENGTH);
  const file = `${name}-${hash}.${extension}`;
  writeFileSync(path.join(TARGET, file), text);
  return file;
}

/** Escapes the sequences that would end an inline `<script>` early. */
function insideHtml(script) {
  return script.replaceAll(/<(?=\/script|!--)/gi, String.raw`\x3c`);
}

function writeHtml(name, files) {
  const html = read(SOURCE, 'index.html').replace(PLACEHOLDER, () => files.join('\n    '));
  writeFileSync(path.join(TARGET, name), html);
}

function read(...parts) {
  return readFileSync(path.join(...parts), 'utf8');
}
