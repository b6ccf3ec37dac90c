/** Fills the Liquid templates of `synod render`. */
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { LiquidError } from 'liquidjs';
import { CommandError, EXIT } from '../../../process/exit-status.ts';
import { printable } from '../../../process/terminal-text.ts';
import { messageOf } from '../../../runtime/errors.ts';
import { decodeText } from '../../input.ts';
import { readFolder } from '../folder-reader.ts';
import { isLeftover } from '../names.ts';
import type { Content } from '../output-path.ts';
import type { PrefixesRead } from '../prefixes.ts';
import { Budget } from './budget.ts';
import { Engine } from './engine.ts';
import { TemplateKeys } from './keys.ts';
import { Literal } from './literal.ts';

type Variables = ReadonlyMap<string, string>;

const TYPED = /^(?:true|false|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;

/** Throws for a mistake in the syntax of a template, or of one in a folder of them. */
export function checkTemplates(place: string): void {
  parse(place, { revision: 0, prefixes: [] }, new Map());
}

export function fillTemplates(place: string, read: PrefixesRead, variables: Variables): Content {
  const { budget, engine, isFolder, templates } = parse(place, read, variables);
  const files = new Map<string, Buffer>();
  let length = 0;
  for (const { file, name, template } of templates) {
    // Like `_upstream.liquid`, such a template is only there to be included.
    if (path.basename(name).startsWith('_')) continue;
    explained(file, () => {
      const text = engine.render(template);
      budget.checkText((length += text.length));
      files.set(name.replace(/\.liquid$/, ''), Buffer.from(text));
    });
  }
  return isFolder ? files : (files.get('') ?? Buffer.of());
}

function parse(place: string, read: PrefixesRead, variables: Variables) {
  const isFolder = statSync(place).isDirectory();
  const [budget, keys] = [new Budget(read), new TemplateKeys(read)];
  const engine = new Engine(isFolder ? place : path.dirname(place), budget, {
    key: (name: unknown, ...fallback: readonly unknown[]) => keys.key(name, fallback),
    list: (name: unknown) => keys.list(name),
    var: (name: unknown, ...fallback: readonly unknown[]) =>
      variableOf(variables, String(name), fallback),
  });
  const files = isFolder ? readFolder(place, isLeftover) : new Map([['', readFileSync(place)]]);
  const templates = Array.from(files, ([name, bytes]) => {
    const file = path.join(place, name);
    return { name, file, template: explained(file, () => engine.parse(decodeText(bytes), file)) };
  });
  return { budget, engine, isFolder, templates };
}

function variableOf(variables: Variables, name: string, fallback: readonly unknown[]): unknown {
  const text = variables.get(name);
  if (text !== undefined && TYPED.test(text)) return new Literal(text, text);
  if (text !== undefined || fallback.length > 0) return text ?? fallback[0];
  const shown = printable(name);
  throw new Error(`the variable "${shown}" is missing: add --var ${shown}=VALUE`);
}

function explained<Result>(file: string, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    const token = LiquidError.is(error) ? error.token : undefined;
    const cause = LiquidError.is(error) ? error.originalError : error;
    const problem = messageOf(error)
      .replace(/(?:, file:.*)?, line:\d+, col:\d+$/s, '')
      .replace('Maximum call stack size exceeded', 'blocks or lists are nested too deeply')
      .replace('template render limit exceeded', 'the template takes too long: check its loops');
    const line = token === undefined ? '' : `, line ${token.getPosition()[0]}`;
    const hints = cause instanceof CommandError ? cause.hints : [];
    throw new CommandError(EXIT.failed, `${token?.file ?? file}${line}: ${problem}`, hints);
  }
}
