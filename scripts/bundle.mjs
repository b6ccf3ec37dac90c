/**
 * The second step of the build. tsc has compiled each module into `dist/src`. This adds the rest of
 * the package:
 *
 *   dist/bundle   the server's own modules as one bundle, which loads much faster
 *   dist/cli      the same for `synod`, in parts that its commands load when they run
 *   dist/client   `synod/client`, as an ES module and as CommonJS
 *   dist/embed    `synod/server` and `synod/paxos`, in the same two formats
 *   dist/ui       the web UI and the course (bundle-ui.mjs)
 *
 * The `dependencies` of package.json stay out of these bundles: Node loads them from node_modules.
 * Only the CLI and `synod/server` have a copy of one function, from `INLINED`.
 */
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'rolldown';
import { bundleUi } from './bundle-ui.mjs';

/** Paths in `dist` that are run as programs, and the compiled module that each one imports. */
const ENTRY_POINTS = {
  'embed/cluster-main.js': '../src/embed/cluster-main.js',
  'embed/replica-main.js': '../src/embed/replica-main.js',
  'scripts/cluster.js': '../src/cli/aliases/cluster.js',
  'scripts/damage-data.js': '../src/dev/damage-data.js',
  'scripts/draw-secret.js': '../src/dev/draw-secret.js',
  'scripts/fault.js': '../src/cli/aliases/fault.js',
  'scripts/links.js': '../src/dev/links.js',
};
const COMMON_JS = '{ "type": "commonjs" }\n';
const { dependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
const PACKAGES = Object.keys(dependencies).map((name) => new RegExp(`^${name}(/|$)`));
/** Loading this package would add 15 ms to each command, for one small function. */
const INLINED = '@exodus/bytes';

await bundleServer();
await bundleCli();
await bundleLibrary('client/client', 'neutral');
await bundleLibrary('embed/paxos', 'neutral');
await bundleLibrary('embed/server', 'node');
// ES modules can import CommonJS types, so one set of declarations serves both formats.
write('types/package.json', COMMON_JS);
await bundleUi();

for (const [file, target] of Object.entries(ENTRY_POINTS)) {
  write(file, `#!/usr/bin/env node\nimport('${target}');\n`);
}
for (const command of ['dist/cli/synod.cjs', 'dist/src/cli/main.js']) chmodSync(command, 0o755);
// The shell scripts that `synod learn` runs, and the C library that `synod fault` compiles.
for (const folder of ['src/dev/stories', 'src/dev/shim']) {
  cpSync(folder, `dist/${folder}`, { recursive: true, filter: (file) => !file.endsWith('.ts') });
}

/** `dist/bundle` is as deep as `dist/src`, so the server's relative URLs work from both. */
async function bundleServer() {
  await build({
    input: {
      'replica-process': 'src/replica-process.ts',
    },
    platform: 'node',
    external: PACKAGES,
    output: {
      dir: 'dist/bundle',
      format: 'cjs',
      comments: { jsdoc: false },
      sourcemap: true,
      sourcemapExcludeSources: true,
    },
  });
  write('bundle/package.json', COMMON_JS);
}

/**
 * Node takes longer to find and link a module than to run it, and longer still for an ES module. So
 * what most commands need is in three CommonJS files. Each has all that its modules import.
 */
async function bundleCli() {
  const groups = [
    // This one runs before the compile cache is on.
    { name: 'launch', test: /src\/cli\/launch\.ts$/, priority: 2 },
    { name: 'commands', test: /src\/cli\/start\.ts$/, priority: 1 },
    { name: 'session', test: /src\/cli\/(session|keys\/get|keys\/put)\.ts$/ },
  ];
  await build({
    input: { synod: 'src/cli/main.ts' },
    platform: 'node',
    external: PACKAGES.filter((pattern) => !pattern.test(INLINED)),
    plugins: [{ name: 'compiled-urls', transform: withCompiledUrl }],
    output: {
      dir: 'dist/cli',
      format: 'cjs',
      entryFileNames: '[name].cjs',
      chunkFileNames: '[name]-[hash].cjs',
      comments: { jsdoc: false },
      codeSplitting: { groups },
    },
  });
}

/** Gives a module in `dist/cli` the URL that it has in `dist/src`, from where it finds other files. */
function withCompiledUrl(code, file) {
  const compiled = JSON.stringify(path.relative('.', file).replace(/ts$/, 'js'));
  const url = `require('node:url').pathToFileURL(__dirname + '/../' + ${compiled}).href`;
  return code.replaceAll('import.meta.url', url);
}

/** The CommonJS copy is for loaders that cannot require an ES module, such as Jest's. */
async function bundleLibrary(name, platform) {
  // `synod/server` imports the client instead of copying it, so that `instanceof` works on errors.
  const client = '../client/client.ts';
  // Editors read doc comments from the declarations, so the bundles need not carry them.
  const comments = { jsdoc: false };
  for (const [format, extension] of Object.entries({ esm: 'js', cjs: 'cjs' })) {
    const paths = { [client]: `../client/client.${extension}` };
    await build({
      input: `src/${name}.ts`,
      platform,
      external: [client],
      makeAbsoluteExternalsRelative: false,
      output: { file: `dist/${name}.${extension}`, format, paths, comments, codeSplitting: false },
    });
  }
  for (const extension of ['d.ts', 'd.cts']) {
    write(`${name}.${extension}`, `export * from '../types/${name}.js';\n`);
  }
}

function write(name, text) {
  const file = path.join('dist', name);
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text);
}
