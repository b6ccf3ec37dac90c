/**
 * Adds the files of the package to `dist`, after the compiler has put each module there. The
 * packages that Synod uses are inside, LevelDB's native part included, so that an installation needs
 * nothing else. `files` in package.json lists them:
 *
 *   dist/bundle     the server in one CommonJS file with a source map (`src/main.ts` says why), and
 *                   the etcd port in another
 *   dist/cli        the CLI in CommonJS, which starts faster; `synod.cjs` is the command
 *   dist/src        other entries into the CLI, and other programs, as `PROGRAMS` lists them
 *   dist/scripts    likewise
 *   dist/shared     what several of them use
 *   dist/client     the client in one file, and its types
 *   dist/embed      likewise `synod/server` and `synod/paxos`
 *   dist/native     LevelDB for each system
 *   dist/ui         the web UI that every replica serves at `/ui/` (bundle-ui.mjs)
 *   dist/LICENSES   of the packages inside
 */
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { rolldown } from 'rolldown';
import { bundleUi } from './bundle-ui.mjs';

const ROOT = path.join(import.meta.dirname, '..');
const DIST = path.join(ROOT, 'dist');
const BUNDLE = path.join(DIST, 'bundle');
/** The server finds this program of a thread at the same place in `dist/src` and in the bundle. */
const BATCH_THREAD = 'storage/database/batch-thread';
const COMMANDS = ['cli/synod.cjs', 'src/cli/main.js'];
/** The path of each program in `dist`, which users rely on, and its source. */
const PROGRAMS = {
  'src/cli/main': 'src/cli/main.ts',
  'src/restore': 'src/cli/aliases/restore.ts',
  'src/recover': 'src/cli/aliases/recover.ts',
  'scripts/cluster': 'src/cli/aliases/cluster.ts',
  'scripts/fault': 'src/cli/aliases/fault.ts',
  'src/embed/cluster-main': 'src/embed/cluster-main.ts',
  'scripts/links': 'src/dev/links.ts',
  'scripts/draw-secret': 'src/dev/draw-secret.ts',
  'scripts/damage-data': 'src/dev/damage-data.ts',
};
/**
 * Several commands share these small modules, so each would otherwise become a file of its own. A
 * group takes along what its modules import. `requests` is all that `get` and `put` need beyond
 * `start`, and must be a file of its own: a command that sends nothing would fill its cache.
 */
const GROUPS = {
  program: [/^cli\/start\.ts$/],
  requests: [
    /^client\/(?!environment)/,
    /^kv\/(?:key|key-range|lifetime|system-records|unreachable)\.ts$/,
    /^cli\/(?:contexts|destination|durations|input|option-pairs|output|session|keys\/(?:get|put))\.ts$/,
    /^cli\/keys\/(?:explained-refusal|key-argument|write-options)\.ts$/,
  ],
  commands: [
    /^cli\/cluster\/(?:access|cluster-view|compact|events|health|leader|log|members|quorums|status|upgrade)\.ts$/,
    /^cli\/keys\/(?:delete|export|history|increment|list|transaction|watch)\.ts$/,
  ],
  coordination: [/^cli\/coordination\//],
};
const IMPORTED_SOURCE = /((?:from |import\()['"]\..*?)\.ts(?=['"])/g;
/** Scripts for the shell, which `learn` starts. */
const STORIES = 'src/dev/stories';
/** The source of a library in C. `fault` compiles it, to harm clocks and disks. */
const SHIM = 'src/dev/shim';
const DATABASE = path.join(ROOT, 'node_modules', 'classic-level');
const XXHASH = path.join(ROOT, 'node_modules', 'xxhash-wasm');
/** Node is not published for these systems, or a replica does not run on them. */
const UNSUPPORTED = /^android|^win32|-ia32$|\.armv6\./;
const NATIVE_PART = '\0native-part.cjs';
const MIT_TERMS = `Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.`;

/** The folders of the packages whose code is bundled. */
const packages = new Set([
  XXHASH,
  DATABASE,
  path.join(DATABASE, 'deps', 'leveldb', 'leveldb-1.20'),
  path.join(DATABASE, 'deps', 'snappy', 'snappy'),
]);
const notePackages = {
  name: 'note-packages',
  moduleParsed({ id }) {
    const [folder] = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? [];
    if (folder !== undefined) packages.add(folder);
  },
};

/**
 * The peers need only undici's `Client` for HTTP/1.1. Its main file would bring `fetch`, WebSockets,
 * caches and mocks along, and `Client` itself refers to `fetch` for forms, and to HTTP/2.
 */
const onlyUndicisClient = {
  name: 'only-undicis-client',
  resolveId(id) {
    if (id === 'undici') return '\0undici';
    const isUnused = id === '../web/fetch/body.js' || id === './client-h2.js';
    return isUnused ? '\0unused.cjs' : undefined;
  },
  load(id) {
    if (id === '\0unused.cjs') return 'module.exports = {};';
    if (id !== '\0undici') return undefined;
    const file = path.join(ROOT, 'node_modules/undici/lib/dispatcher/client.js');
    return `export { default as Client } from ${JSON.stringify(file)};`;
  },
};

/** fastify loads Node's HTTP/2 even if it serves only HTTP/1.1, as it does here. */
const fastifyWithoutHttp2 = {
  name: 'fastify-without-http2',
  resolveId: (id, importer) =>
    id === 'node:http2' && importer?.includes('fastify') ? '\0no-http2.cjs' : undefined,
  load: (id) => (id === '\0no-http2.cjs' ? 'module.exports = {};' : undefined),
};

/** The module that reads the WebAssembly of XXH64 from its package becomes one that contains it. */
const inlineXxh64 = {
  name: 'inline-xxh64',
  load(id) {
    if (inSource(id) !== 'storage/xxh64-code.ts') return undefined;
    const code = readFileSync(path.join(XXHASH, 'workerd', 'xxhash.wasm'), 'base64');
    return `export const xxh64Code = () => Buffer.from('${code}', 'base64');`;
  },
};

/** LevelDB's package looks for its native part beside itself. Here it finds it in this folder. */
function nativePartIn(folder) {
  return {
    name: 'native-part',
    resolveId(id, importer = '') {
      const isNative = id === './binding' && path.dirname(importer).endsWith('classic-level');
      return isNative ? NATIVE_PART : undefined;
    },
    load(id) {
      const code = `module.exports = require('node-gyp-build')(${folder});`;
      return id === NATIVE_PART ? code : undefined;
    },
  };
}

/** The parser of command lines would load what it needs to start programs, which it never does here. */
const commanderWithoutPrograms = {
  name: 'commander-without-programs',
  resolveId: (id, importer = '') =>
    id === 'node:child_process' && importer.includes('commander') ? '\0nothing.cjs' : undefined,
  load: (id) => (id === '\0nothing.cjs' ? 'module.exports = {};' : undefined),
};

const escaped = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** With a single other character, Node decodes a file into twice the memory at each start. */
const asciiAtStart = {
  name: 'ascii-at-start',
  renderChunk(code, { name }) {
    return ['program', 'requests'].includes(name)
      ? code.replaceAll(/[\u0080-\uFFFF]/g, escaped)
      : null;
  },
};

/** The global `performance` loads nine modules of Node. The uptime is the same clock. */
const uptimeAsClock = {
  name: 'uptime-as-clock',
  renderChunk: (code) =>
    code.replaceAll(/(?<![\w.])performance\.now\(\)/g, '(process.uptime() * 1e3)'),
};

/** `synod/server` has the very classes of `synod/client`, not copies of them. */
const oneClient = {
  name: 'one-client',
  resolveId: (id) =>
    id === '../client/client.ts' ? { id: '../client/client.js', external: true } : undefined,
};

/** Stands for the URL of a compiled module until it is known which bundled file asks for it. */
function moduleUrlOf(file) {
  return `MODULE_URL('${file}')`;
}

/**
 * Programs find each other by their paths, as in `new URL('../main.js', import.meta.url)`. So bundled
 * code keeps the URL of its compiled module.
 */
const keepModuleUrls = {
  name: 'keep-module-urls',
  transform(code, id) {
    const file = path.relative(ROOT, id).replace(/\.ts$/, '.js');
    if (!file.startsWith('src/') || !code.includes('import.meta.url')) return undefined;
    return { code: code.replaceAll('import.meta.url', moduleUrlOf(file)) };
  },
  renderChunk(code, { fileName }, { format }) {
    const own =
      format === 'cjs' ? "require('node:url').pathToFileURL(__filename)" : 'import.meta.url';
    return code.replaceAll(/MODULE_URL\(["'`](.+?)["'`]\)/g, (_, file) => {
      const way = path.posix.relative(path.posix.dirname(fileName), file);
      return `new URL('./${way}', ${own}).href`;
    });
  },
};

await bundleServer();
await bundlePrograms();
await bundleLibrary('client/client', 'neutral');
await bundleLibrary('embed/paxos', 'neutral');
await bundleLibrary('embed/server', 'node');
await bundleUi({ target: path.join(DIST, 'ui'), plugins: [notePackages] });
copyNativePart();
cpSync(path.join(ROOT, STORIES), path.join(DIST, STORIES), { recursive: true });
cpSync(path.join(ROOT, SHIM), path.join(DIST, SHIM), {
  recursive: true,
  filter: (file) => !file.endsWith('.ts'),
});
// npm does this when it installs the package, but not in a checkout.
for (const command of COMMANDS) chmodSync(path.join(DIST, command), 0o755);
const sorted = [...packages].toSorted((a, b) => (a < b ? -1 : 1));
writeFileSync(path.join(DIST, 'LICENSES'), sorted.map(licenseOf).join('\n'));

async function bundleServer() {
  const output = { dir: BUNDLE, format: 'cjs', codeSplitting: false };
  const server = await rolldown({
    input: path.join(ROOT, 'src', 'replica-process.ts'),
    platform: 'node',
    external: ['pino-pretty'],
    plugins: [
      notePackages,
      onlyUndicisClient,
      fastifyWithoutHttp2,
      inlineXxh64,
      nativePartIn("require('node:path').join(__dirname, '../native')"),
    ],
  });
  const written = await server.write({
    ...output,
    // The etcd port gets a file of its own, which is loaded only if the port is on.
    codeSplitting: true,
    chunkFileNames: 'etcd-[name].js',
    sourcemap: true,
    // Node keeps the whole source in memory.
    comments: { jsdoc: false },
    paths: { 'pino-pretty': './pino-pretty.js' },
  });
  // The map serves stack traces only. Without the text of all sources, Node reads it much faster.
  for (const { fileName, map } of written.output.filter(({ type }) => type === 'chunk')) {
    const mapFile = path.join(BUNDLE, `${fileName}.map`);
    writeFileSync(mapFile, JSON.stringify({ ...map, sourcesContent: [] }));
  }
  writeFileSync(path.join(BUNDLE, 'package.json'), JSON.stringify({ type: 'commonjs' }));
  const thread = await rolldown({
    input: path.join(ROOT, 'src', `${BATCH_THREAD}.ts`),
    platform: 'node',
    plugins: [inlineXxh64, nativePartIn("require('node:path').join(__dirname, '../../../native')")],
  });
  await thread.write({ ...output, entryFileNames: `${BATCH_THREAD}.js` });
  // Few processes load it.
  const input = 'pino-pretty';
  const pretty = await rolldown({ input, platform: 'node', plugins: [notePackages] });
  await pretty.write({ ...output, entryFileNames: 'pino-pretty.js' });
}

function groupOf([name, patterns]) {
  return { name, test: (id) => patterns.some((pattern) => pattern.test(inSource(id))) };
}

function inSource(id) {
  return path.relative(path.join(ROOT, 'src'), id).replaceAll(path.sep, '/');
}

async function bundlePrograms() {
  const plugins = [
    notePackages,
    nativePartIn(`require('node:url').fileURLToPath(${moduleUrlOf('native')})`),
    inlineXxh64,
    keepModuleUrls,
    commanderWithoutPrograms,
    asciiAtStart,
    uptimeAsClock,
  ];
  const write = async (input, output) => {
    const programs = await rolldown({ input, cwd: ROOT, platform: 'node', plugins });
    await programs.write({ dir: DIST, comments: { jsdoc: false }, ...output });
  };
  await write(PROGRAMS, { entryFileNames: '[name].js', chunkFileNames: 'shared/[name].js' });
  const names = 'cli/[name].cjs';
  // Code from the cache cannot use `import()`.
  const cli = {
    format: 'cjs',
    dynamicImportInCjs: false,
    entryFileNames: names,
    chunkFileNames: names,
  };
  await write({ synod: 'src/cli/main.ts' }, cli);
  const groups = Object.entries(GROUPS).map(groupOf);
  await write({ start: 'src/cli/start.ts' }, { ...cli, codeSplitting: { groups } });
}

function copyNativePart() {
  cpSync(path.join(DATABASE, 'prebuilds'), path.join(DIST, 'native', 'prebuilds'), {
    recursive: true,
    filter: (file) => !UNSUPPORTED.test(path.basename(file)),
  });
}

/** One file, which a page can load as it is if it is `neutral`, and its types. */
async function bundleLibrary(name, platform) {
  const [target, base] = [path.join(DIST, name), path.basename(name)];
  const library = await rolldown({
    input: path.join(ROOT, 'src', `${name}.ts`),
    platform,
    plugins: [oneClient, keepModuleUrls],
  });
  const entryFileNames = `${name}.js`;
  await library.write({ dir: DIST, entryFileNames, format: 'esm', codeSplitting: false });
  // For loaders that cannot require an ES module, such as Jest. Node itself requires the file above
  // (`module-sync` in package.json), so that there is only one of each class of errors.
  await library.write({
    dir: DIST,
    entryFileNames: `${name}.cjs`,
    format: 'cjs',
    codeSplitting: false,
    paths: { '../client/client.js': '../client/client.cjs' },
  });
  copyTypes(name);
  // A module can import the types of CommonJS, so one set of them serves both.
  writeFileSync(`${target}.d.ts`, `export * from './${base}.cjs';\n`);
}

/**
 * Only the types that a user of the library can meet: those of sources that are gone stay behind in
 * `dist`. The compiler leaves `./errors.ts` in them, and not every tool finds `errors.d.cts` then.
 */
function copyTypes(entry) {
  const names = new Set([entry]);
  for (const name of names) {
    const types = readFileSync(path.join(DIST, 'types', `${name}.d.ts`), 'utf8');
    for (const [imported] of types.matchAll(IMPORTED_SOURCE)) {
      names.add(path.join(path.dirname(name), imported.replace(/^.*['"]|\.ts$/g, '')));
    }
    mkdirSync(path.dirname(path.join(DIST, name)), { recursive: true });
    writeFileSync(path.join(DIST, `${name}.d.cts`), types.replaceAll(IMPORTED_SOURCE, '$1.cjs'));
  }
}

function licenseOf(folder) {
  const file = readdirSync(folder).find((name) => /^(licen[cs]e|copying)/i.test(name));
  const manifest = path.join(folder, 'package.json');
  const { name, version, license, author } = existsSync(manifest)
    ? JSON.parse(readFileSync(manifest, 'utf8'))
    : { name: path.basename(folder), version: '', license: '' };
  const text =
    file === undefined
      ? standardText({ name, license, author })
      : readFileSync(path.join(folder, file), 'utf8').trim();
  return `--- ${name} ${version}\n\n${text}\n`;
}

/** For a package that only names its licence. */
function standardText({ name, license, author }) {
  if (license !== 'MIT' || author === undefined) {
    throw new Error(`${name} has no file with its licence (${license}): add its text here`);
  }
  return `MIT License\n\nCopyright (c) ${author.name ?? author}\n\n${MIT_TERMS}`;
}
