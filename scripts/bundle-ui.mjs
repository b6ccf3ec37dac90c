/**
 * Makes the web UI that every replica serves at `/ui/`, and the course as one file:
 *
 *   index.html         loads the others
 *   first-HASH.js      runs before the browser paints
 *   page-HASH.css      the styles of all views
 *   page-HASH.js       the frame; each view is a script of its own
 *   sandbox-HASH.html  the frame in which the labs run a reader's code
 *   learn.html         the course alone, with its scripts and style inside
 *
 * A script that both pages use is only in `learn.html`, so that the package does not have it twice.
 * The server serves it from there (src/http/web-ui/files.ts).
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { rolldown } from 'rolldown';

const SOURCE = path.join(import.meta.dirname, '..', 'src', 'ui');
const EXERCISES = path.join(SOURCE, '..', 'course', 'labs', 'exercises');
/** The compiler has made it by the time that this runs. */
const SAMPLE_RUN = new URL('../dist/test/harness/simulator/sample-trace.js', import.meta.url);
const HASH_LENGTH = 8;
const COMMENTS = /\/\*.*?\*\//gs;
const FILES_HERE = /<!--[^>]*-->/;
/** In the one-file course, no header says this. `src/http/web-ui/routes.ts` has the same. */
const SANDBOX_POLICY =
  "default-src 'none'; script-src 'unsafe-inline' 'unsafe-eval'; worker-src blob:";
/** What sucrase needs for JSX, Flow, Jest and source maps, and to check its options. */
const UNUSED_OF_SUCRASE =
  /^\.\/(?:(?:Flow|JestHoist|JSX|React\w+)Transformer|computeSourceMap|Options)$/;

const smallerSucrase = {
  name: 'smaller-sucrase',
  resolveId: (id, importer = '') =>
    /sucrase.*\/(?:index|RootTransformer)\.js$/.test(importer) && UNUSED_OF_SUCRASE.test(id)
      ? '\0unused'
      : undefined,
  load: (id) =>
    id === '\0unused' ? 'export default null; export function validateOptions() {}' : undefined,
};

export async function bundleUi({ plugins, target }) {
  mkdirSync(target, { recursive: true });
  const write = (name, extension, text) => {
    const file = hashedName(name, extension, text);
    writeFileSync(path.join(target, file), text);
    return file;
  };
  const style = readStyle();
  const first = await scriptOf('first-paint.ts', plugins);
  const sandbox = sandboxPage(await scriptOf('labs/sandbox/frame.ts', plugins));
  const chunks = await chunksOf(plugins, {
    LAB_EXERCISES: readExercises(),
    LAB_SANDBOX: { src: write('sandbox', 'html', sandbox), srcdoc: sandbox },
    LAB_WORKER: await scriptOf('labs/sandbox/worker.ts', [...plugins, smallerSucrase]),
    SAMPLE_RUN: (await import(SAMPLE_RUN.href)).sampleRun(),
  });
  const entry = (wanted) => chunks.find(({ isEntry, name }) => isEntry && name === wanted);

  const inCourse = neededBy(entry('learn'), chunks);
  writeHtml(target, 'learn.html', [
    `<style>${style}</style>`,
    `<script>${insideHtml(first)}</script>`,
    ...inCourse.map(
      ({ code, fileName }) =>
        `<script type="text/plain" data-file="${fileName}">${insideHtml(code)}</script>`,
    ),
    `<script>${insideHtml(await scriptOf('inner-modules.ts', plugins))}</script>`,
    `<script type="module">import '${entry('learn').fileName}';</script>`,
  ]);

  for (const { code, fileName } of chunks.filter((chunk) => !inCourse.includes(chunk))) {
    writeFileSync(path.join(target, fileName), code);
  }
  // The server takes the folder for whole when it has this file.
  writeHtml(target, 'index.html', [
    `<script src="${write('first', 'js', first)}"></script>`,
    `<link rel="stylesheet" href="${write('page', 'css', style)}">`,
    `<script type="module" src="${entry('page').fileName}"></script>`,
  ]);
}

/** Each view is a chunk of its own. The source declares the `constants`, and gets them here. */
async function chunksOf(plugins, constants) {
  const define = Object.entries(constants).map(([name, value]) => [name, JSON.stringify(value)]);
  const pages = await rolldown({
    input: { page: path.join(SOURCE, 'main.tsx'), learn: path.join(SOURCE, 'learn.tsx') },
    platform: 'browser',
    plugins,
    transform: { define: Object.fromEntries(define) },
  });
  const { output } = await pages.generate({
    format: 'esm',
    minify: true,
    // The names change with the content, so that browsers can keep the files for ever.
    entryFileNames: '[name]-[hash].js',
    chunkFileNames: '[name]-[hash].js',
  });
  return output;
}

function neededBy(entry, chunks) {
  const needed = new Set([entry]);
  for (const { dynamicImports, imports } of needed) {
    const names = [...imports, ...dynamicImports];
    for (const chunk of chunks) if (names.includes(chunk.fileName)) needed.add(chunk);
  }
  return [...needed];
}

/** One script with everything that it needs. */
async function scriptOf(file, plugins) {
  const bundle = await rolldown({
    input: path.join(SOURCE, file),
    platform: 'browser',
    plugins,
  });
  const { output } = await bundle.generate({ format: 'iife', minify: true, codeSplitting: false });
  return output[0].code;
}

function sandboxPage(frame) {
  return `<!doctype html><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${SANDBOX_POLICY}">
<script>${insideHtml(frame)}</script>`;
}

function readExercises() {
  const read = (name) => [name, readFileSync(path.join(EXERCISES, name), 'utf8')];
  return Object.fromEntries(readdirSync(EXERCISES).toSorted().map(read));
}

/** `base.css` and `frame.css` first, and then the styles of the views. */
function readStyle() {
  const folder = path.join(SOURCE, 'style');
  const first = ['base.css', 'frame.css'];
  const others = readdirSync(folder).filter((name) => !first.includes(name));
  return [...first, ...others.toSorted()]
    .map((name) => readFileSync(path.join(folder, name), 'utf8'))
    .join('\n')
    .replaceAll(COMMENTS, '');
}

function hashedName(name, extension, text) {
  const hash = createHash('sha256').update(text).digest('hex').slice(0, HASH_LENGTH);
  return `${name}-${hash}.${extension}`;
}

/** In a script, these mean the same with a backslash, and HTML does not see them. */
function insideHtml(script) {
  return script.replaceAll(/<(?=\/script|!--)/gi, String.raw`\x3c`);
}

function writeHtml(target, name, files) {
  const html = readFileSync(path.join(SOURCE, 'index.html'), 'utf8');
  writeFileSync(
    path.join(target, name),
    html.replace(FILES_HERE, () => files.join('\n    ')),
  );
}
