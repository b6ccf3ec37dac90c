/**
 * Loads a folder's CommonJS files, and caches V8's compiled code for the next run. Compiling takes
 * longer than all the work of a short command, and Node 20 has no compile cache.
 */
const fs = process.getBuiltinModule('fs');
const { Script } = process.getBuiltinModule('vm');

// oxlint-disable-next-line typescript/no-explicit-any -- as Node's `require`
type Require = (id: string) => any;

/** V8 runs what it finds in `cacheFolder`, so other users must not be able to write there. */
export function cachedRequire(folder: string, cacheFolder: string): Require {
  const modules = new Map<string, { exports: unknown }>();
  const uncached = new Map<string, InstanceType<typeof Script>>();
  // Save the cache at exit, when it also holds the functions that were compiled lazily.
  process.once('exit', (status) => {
    if (status === 0) for (const [file, script] of uncached) store(cacheFolder, file, script);
  });
  return function load(id) {
    if (id.startsWith('node:')) return process.getBuiltinModule(id);
    if (!id.startsWith('./'))
      return process.getBuiltinModule('module').createRequire(`${folder}/`)(id);
    const known = modules.get(id);
    if (known !== undefined) return known.exports;
    const filename = `${folder}${id.slice(1)}`;
    // Key the cache by inode and ctime, because V8 checks only the length of the source.
    const { ctimeMs, ino } = fs.statSync(filename);
    const cacheFile = `${cacheFolder}${id.slice(1)}-${process.version}-${ino}-${ctimeMs}`;
    const cachedData = stored(cacheFile);
    const code = `(function (exports, require, module, __filename, __dirname) {${fs.readFileSync(filename, 'utf8')}\n})`;
    const script = new Script(code, { filename, cachedData });
    if (script.cachedDataRejected !== false) uncached.set(cacheFile, script);
    const module = { exports: {} };
    modules.set(id, module);
    script.runInThisContext()(module.exports, load, module, filename, folder);
    return module.exports;
  };
}

function stored(file: string): Buffer | undefined {
  try {
    return fs.readFileSync(file);
  } catch {
    return undefined;
  }
}

/** Writes a cache file atomically (fsync, then rename), because V8 does not detect corruption. */
function store(folder: string, file: string, script: InstanceType<typeof Script>): void {
  const draft = `${file}.${process.pid}`;
  try {
    fs.mkdirSync(folder, { recursive: true, mode: 0o755 });
    fs.accessSync(folder, fs.constants.W_OK);
  } catch {
    // Skip the cache if the installation directory is not writable.
    return;
  }
  try {
    fs.writeFileSync(draft, script.createCachedData(), { flush: true, mode: 0o644 });
    fs.renameSync(draft, file);
  } catch {
    fs.rmSync(draft, { force: true });
  }
}
