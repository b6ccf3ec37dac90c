/**
 * Reads and compiles the `@example` tags of the client. They come from the built declarations by
 * way of the type checker, so a tag that an editor would not find counts as missing.
 */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  API,
  type Checker,
  SignatureKind,
  type Symbol as Declared,
  SymbolFlags,
  type Type,
} from 'typescript/unstable/async';
import * as runtime from '../../src/client/client.ts';
import { runProgram } from '../processes/launcher.ts';

export interface Member {
  /** Such as `connect`, `Mirror.get` or `kv.put`. */
  readonly name: string;
  readonly isCall: boolean;
  readonly examples: readonly string[];
}

export type CompiledExample = (scope: object) => Promise<void>;

/** What an example may use without declaring it. `stated` stands in for a checked `console.log`. */
const HEAD = `import type * as synod from 'synod/client';
type Scope = Pick<typeof synod, 'connect' | 'pagesOf'> & {
  store: synod.Client;
  z: typeof import('zod').z;
  writeFile: typeof import('node:fs/promises').writeFile;
  console: Pick<Console, 'log' | 'warn'>;
  stated: Console['log'];
};
`;
const PARAMETER = '{ connect, pagesOf, store, z, writeFile, console, stated }: Scope';
const STATED = /console\.log(\(.*) \/\/ (.*)$/gm;
const SOURCE = 'examples.cts';

/** Creates a strict TypeScript project that has this package installed. The caller deletes it. */
export function createProject(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-doc-examples-'));
  const modules = path.join(folder, 'node_modules');
  mkdirSync(modules);
  symlinkSync(process.cwd(), path.join(modules, 'synod'));
  for (const name of ['zod', '@types']) {
    symlinkSync(path.resolve('node_modules', name), path.join(modules, name));
  }
  const compilerOptions = {
    target: 'es2023',
    lib: ['es2023'],
    module: 'nodenext',
    types: ['node'],
    strict: true,
    noUncheckedIndexedAccess: true,
    exactOptionalPropertyTypes: true,
    skipLibCheck: true,
  };
  const config = JSON.stringify({ compilerOptions, files: [SOURCE] });
  writeFileSync(path.join(folder, 'tsconfig.json'), config);
  writeFileSync(path.join(folder, SOURCE), HEAD);
  return folder;
}

/** Lists the client's exports, and all that a program reaches through properties and results. */
export async function publicMembers(): Promise<readonly Member[]> {
  const folder = createProject();
  const api = new API({ cwd: folder });
  try {
    const openProjects = [path.join(folder, 'tsconfig.json')];
    const checker = (await api.updateSnapshot({ openProjects })).getProjects()[0]?.checker;
    const at = HEAD.indexOf('synod/client');
    const client = await checker?.getSymbolAtPosition(path.join(folder, SOURCE), at);
    if (checker === undefined || client === undefined) throw new Error('synod/client has no types');
    const walk = new Walk(checker);
    for (const symbol of await checker.getExportsOfModule(client)) await walk.exported(symbol);
    return [...walk.members.values()];
  } finally {
    await api.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

class Walk {
  /** By the place of the declaration, so that an inherited member is listed once. */
  readonly members = new Map<string, Member>();
  readonly #checker: Checker;
  readonly #types = new Set<number>();

  constructor(checker: Checker) {
    this.#checker = checker;
  }

  async exported(given: Declared): Promise<void> {
    const checker = this.#checker;
    const symbol = given.flags & SymbolFlags.Alias ? await checker.getAliasedSymbol(given) : given;
    // `export type *` also names functions that a program cannot call.
    const isFunction = symbol.flags & SymbolFlags.Function && symbol.name in runtime;
    if (isFunction) await this.#member(symbol, symbol.name);
    if (symbol.flags & SymbolFlags.Class) {
      await this.#type(await checker.getDeclaredTypeOfSymbol(symbol), symbol.name);
    }
  }

  async #member(symbol: Declared, name: string): Promise<void> {
    const checker = this.#checker;
    const [declaration] = symbol.declarations;
    // Hover shows no comment for a property of a mapped type.
    const isMapped = symbol.valueDeclaration === undefined;
    const place = `${declaration?.path}:${declaration?.index}:${isMapped}`;
    if (!place.includes('/dist/types/client/') || this.members.has(place)) return;
    const type = await checker.getTypeOfSymbol(symbol);
    const calls = type ? await checker.getSignaturesOfType(type, SignatureKind.Call) : [];
    const tags = isMapped ? [] : await checker.getJsDocTagsOfSymbol(symbol);
    const examples = tags.flatMap((tag) => (tag.name === 'example' ? (tag.text ?? '') : []));
    // `for await` and `await using` call the methods that a symbol names, so nobody looks them up.
    const isCall = calls.length > 0 && !symbol.name.includes('@');
    this.members.set(place, { name, isCall, examples });
    if (calls.length === 0) await this.#type(type, symbol.name);
    for (const call of calls) await this.#type(await checker.getReturnTypeOfSignature(call), name);
  }

  async #type(type: Type | undefined, reachedBy: string): Promise<void> {
    if (type === undefined || this.#types.has(type.id)) return;
    this.#types.add(type.id);
    for (const part of await this.#partsOf(type)) await this.#type(part, reachedBy);
    if (!type.isObjectType()) return;
    const symbol = await type.getSymbol();
    if (symbol?.declarations[0]?.path.includes('/dist/types/client/') !== true) return;
    const owner = symbol.flags & SymbolFlags.Class ? symbol.name : reachedBy;
    for (const property of await this.#checker.getPropertiesOfType(type)) {
      await this.#member(property, `${owner}.${property.name}`);
    }
  }

  async #partsOf(type: Type): Promise<readonly Type[]> {
    if (type.isUnionType() || type.isIntersectionType()) return type.getTypes();
    return type.isTypeReference() ? this.#checker.getTypeArguments(type) : [];
  }
}

/** The lines that an example says it prints: `console.log(...); // first, then second`. */
export function statedOutput(example: string): readonly string[] {
  return [...example.matchAll(STATED)].flatMap(([, , output = '']) => output.split(', then '));
}

/** Throws the compiler's report if an example has a type error. */
export async function compile(
  folder: string,
  examples: readonly string[],
): Promise<readonly CompiledExample[]> {
  // The inner block lets an example declare its own `store`.
  const functions = examples.map(
    (text) => `async (${PARAMETER}) => {{\n${text.replaceAll(STATED, 'stated$1')}\n}}`,
  );
  writeFileSync(path.join(folder, SOURCE), `${HEAD}export = [${functions.join(',\n')}];\n`);
  const compiler = path.resolve('node_modules', '.bin', 'tsc');
  const { output, status } = await runProgram(compiler, ['--pretty', '-p', folder]);
  if (status !== 0) throw new Error(output);
  return createRequire(import.meta.url)(path.join(folder, 'examples.cjs'));
}
