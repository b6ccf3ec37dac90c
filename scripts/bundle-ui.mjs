/**
 * Makes the web UI that every replica serves at `/ui/`, and the course as one file:
 *
 *   index.html         loads the others
 *   first-HASH.js      runs before the browser paints
 *   page-HASH.css      the styles of all views
 *   page-HASH.js       the frame; each view is a script of its own
 *   learn.html         the course alone, with its script and style inside
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { rolldown } from 'rolldown';

const SOURCE = path.join(import.meta.dirname, '..', 'src', 'ui');
const HASH_LENGTH = 8;
const COMMENTS = /\/\*.*?\*\//gs;
const FILES_HERE = /<!--[^>]*-->/;

export async function bundleUi({ plugins, target }) {
  mkdirSync(target, { recursive: true });
  const style = readStyle();
  const first = await scriptOf('first-paint.ts', plugins);
  const course = await scriptOf('learn.tsx', plugins);
  writeHtml(target, 'learn.html', [
    `<style>${style}</style>`,
    `<script>${insideHtml(first)}</script>`,
    `<script type="module">${insideHtml(course)}</script>`,
  ]);

  const page = await writePage(target, plugins);
  const firstName = hashedName('first', 'js', first);
  const styleName = hashedName('page', 'css', style);
  writeFileSync(path.join(target, firstName), first);
  writeFileSync(path.join(target, styleName), style);
  // The server takes the folder for whole when it has this file.
  writeHtml(target, 'index.html', [
    `<script src="${firstName}"></script>`,
    `<link rel="stylesheet" href="${styleName}">`,
    `<script type="module" src="${page}"></script>`,
  ]);
}

/** Each view is a chunk of its own. Returns the name of the first script. */
async function writePage(target, plugins) {
  const page = await rolldown({
    input: { page: path.join(SOURCE, 'main.tsx') },
    platform: 'browser',
    plugins,
  });
  const { output } = await page.write({
    dir: target,
    format: 'esm',
    minify: true,
    // The names change with the content, so that browsers can keep the files for ever.
    entryFileNames: '[name]-[hash].js',
    chunkFileNames: '[name]-[hash].js',
  });
  return output.find(({ isEntry }) => isEntry).fileName;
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
