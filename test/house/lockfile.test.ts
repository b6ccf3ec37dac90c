/** What `npm ci` needs of package-lock.json, so that a fresh clone installs on every platform. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

interface Locked {
  readonly version?: string;
  readonly integrity?: string;
  readonly resolved?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const lock: { readonly packages: Readonly<Record<string, Locked>> } = JSON.parse(
  readFileSync('package-lock.json', 'utf8'),
);
const names = new Set(
  Object.keys(lock.packages).map((file) => file.replace(/^.*node_modules\//, '')),
);

// npm leaves out of the lockfile an optional package that the registry did not have when it was
// written, and then `npm ci` refuses the whole lockfile.
test('has every optional package, for every platform', () => {
  const missing = Object.values(lock.packages)
    .flatMap(({ optionalDependencies = {} }) => Object.keys(optionalDependencies))
    .filter((name) => !names.has(name));
  expect(missing).toEqual([]);
});

test('is of this package.json, with a checksum for each package and the name of no registry', () => {
  const root = lock.packages[''];
  const { dependencies, devDependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
  expect(root?.dependencies).toEqual(dependencies);
  expect(root?.devDependencies).toEqual(devDependencies);
  for (const [file, { integrity, resolved }] of Object.entries(lock.packages)) {
    if (file === '') continue;
    expect({ file, integrity }).toMatchObject({ integrity: expect.stringMatching(/^sha512-/) });
    expect({ file, resolved }).toEqual({ file, resolved: undefined });
  }
});

test('needs no overrides, with which npm 12 refuses to pack bundled packages', () => {
  expect(JSON.parse(readFileSync('package.json', 'utf8'))).not.toHaveProperty('overrides');
});

// Only the lockfile holds light-my-request at 6.6: later versions need a package for Node 22.
test('bundles only packages that support Node 20', () => {
  expect(unsupportedOn('20.20.0')).toEqual([]);
  expect(unsupportedOn('12.0.0')).toContain('undici');
});

function unsupportedOn(node: string): readonly string[] {
  const range = ':attr(engines, [node])';
  const query = ['query', '--package-lock-only', `.prod${range}:not(:semver(${node}, ${range}))`];
  const found: { name: string }[] = JSON.parse(execFileSync('npm', query, { encoding: 'utf8' }));
  return found.map(({ name }) => name);
}
