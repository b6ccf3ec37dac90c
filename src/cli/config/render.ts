/** `synod render`: writes prefixes as files, checks them, and has a program reload them. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import type { Item } from '../../client/item.ts';
import { UsageError } from '../../process/exit-status.ts';
import { needWholeOutput } from '../../process/lost-output.ts';
import type { Call } from '../command-tree.ts';
import { runCommand } from '../coordination/shell-command.ts';
import { parseDuration } from '../durations.ts';
import { flagOf, refuseBeside } from '../option-pairs.ts';
import { envText, shellText } from './env-writer.ts';
import { MAX_DEPTH } from './file-limits.ts';
import { Follower, type FollowOptions } from './follower.ts';
import { formatOfName } from './formats.ts';
import { asOneTree, byVariable, unusable } from './names.ts';
import { type Content, OutputPath } from './output-path.ts';
import type { PrefixesRead } from './prefixes.ts';
import { jsonText, yamlText } from './tree-writer.ts';

interface RenderOptions extends FollowOptions {
  readonly to?: string;
  readonly format?: 'folder' | 'env' | 'shell' | 'json' | 'yaml';
  readonly template?: string;
  readonly var?: readonly string[];
  readonly mode?: string;
  readonly check?: string;
  readonly reload?: string;
  readonly commandTimeout: string;
  readonly follow?: boolean;
}

interface Renderer {
  readonly isFolder: boolean;
  readonly contentOf: (read: PrefixesRead) => Content;
}

interface Rendered {
  readonly revision: number;
  readonly content: Content;
}

const MAX_NAME_BYTES = 255;
const FOR_PREFIXES = [
  'prefix',
  'all',
  'allowEmpty',
  'format',
  'template',
  'var',
  'allow',
  'upper',
] as const;

export async function render({
  args: [key],
  options,
  session,
}: Call<RenderOptions>): Promise<void> {
  const { check, follow = false, reload, to } = options;
  if (key !== undefined) checkKey(key, options);
  const follower = new Follower(session, options, key);
  const timeoutMs = parseDuration('--command-timeout', options.commandTimeout);
  const renderer = key === undefined ? await rendererOf(options) : undefined;
  const isFolder = renderer?.isFolder === true;
  const rendered = async (): Promise<Rendered> => {
    if (renderer === undefined) {
      const { bytes, revision } = await follower.readKey(key ?? '');
      return { revision, content: Buffer.from(bytes) };
    }
    const read = await follower.read();
    return { revision: read.revision, content: renderer.contentOf(read) };
  };
  if (to === undefined || to === '-') {
    const stray = (['mode', 'check', 'reload', 'follow'] as const).find(
      (name) => options[name] !== undefined,
    );
    if (stray !== undefined || isFolder)
      throw new UsageError(`${stray === undefined ? 'a folder' : flagOf(stray)} needs --to PATH`);
    const { content } = await rendered();
    needWholeOutput('the output is incomplete');
    if (Buffer.isBuffer(content)) await session.out.bytes(content);
    return;
  }
  const output = new OutputPath(to, isFolder, modeOf(options.mode));
  await output.claim();
  const run = (what: string, command: string, file: string) =>
    runCommand({ what, command, args: [file], environment: session.chosenEnvironment, timeoutMs });
  const write = async (): Promise<void> => {
    const { content, revision } = await rendered();
    const hasChanged = await output.replace(content, {
      check: check === undefined ? undefined : (copy) => run('check', check, copy),
      isReloaded: reload !== undefined,
      note: (text) => session.out.note(text),
    });
    if (hasChanged || !follow)
      session.out.fields(hasChanged ? 'wrote' : 'unchanged', to, `revision ${revision}`);
  };
  let isReloading = false;
  const reloadIfDue = async (): Promise<void> => {
    isReloading = reload !== undefined && output.needsReload;
    if (reload === undefined || !isReloading) return;
    await run('reload', reload, output.path);
    [output.needsReload, isReloading] = [false, false];
  };
  const attempt = async (): Promise<void> => {
    try {
      await write();
    } finally {
      // The last good output may still wait for its reload, even if the next one is bad.
      await reloadIfDue();
    }
  };
  const stays = (): string => (isReloading ? 'it will be tried again' : `${to} stays as it is`);
  if (!follow) return attempt();
  process.on('SIGHUP', follower.touch);
  await follower.follow(attempt, stays);
}

function checkKey(key: string, options: RenderOptions): void {
  if (key === '') throw new UsageError('KEY is empty');
  const stray = FOR_PREFIXES.find((name) => options[name] !== undefined);
  if (stray !== undefined)
    throw new UsageError(
      `"${key}" is taken for a KEY, whose value is written as it is: leave out either it or ${flagOf(stray)}`,
    );
  if (options.to?.endsWith('/') === true)
    throw new UsageError(`--to ${options.to}: one key is written to one file, so name that file`);
}

export async function rendererOf(options: RenderOptions): Promise<Renderer> {
  const { template, to = '' } = options;
  refuseBeside(options, 'template', ['format']);
  const named =
    template === undefined ? (to.endsWith('/') ? 'folder' : formatOfName(to)) : undefined;
  const format = options.format ?? named;
  const stray = (['allow', 'upper'] as const).find((name) => options[name] !== undefined);
  const hasVariables = format === 'env' || format === 'shell';
  if (stray !== undefined && !hasVariables)
    throw new UsageError(`${flagOf(stray)} is only for --format env or shell`);
  if (template === undefined && options.var !== undefined)
    throw new UsageError('--var is only for --template');
  if (template !== undefined) {
    if (!existsSync(template))
      throw new UsageError(`--template: there is no file or folder ${template}`);
    if (existsSync(to) && `${realpathSync(to)}/`.startsWith(`${realpathSync(template)}/`))
      throw new UsageError(`--to ${to} would overwrite the template: name another path`);
    const variables = givenVariables(options.var ?? []);
    const { checkTemplates, fillTemplates } = await import('./template/templates.ts');
    // A mistake in the template ends the command at once. Later, each render reads it again.
    checkTemplates(template);
    return {
      isFolder: statSync(template).isDirectory(),
      contentOf: (read) => fillTemplates(template, read, variables),
    };
  }
  if (format === 'folder') return { isFolder: true, contentOf: filesOf };
  if (hasVariables)
    return {
      isFolder: false,
      contentOf: (read) =>
        Buffer.from((format === 'env' ? envText : shellText)(byVariable(read, options))),
    };
  if (format !== 'json' && format !== 'yaml')
    throw new UsageError(
      'say what to write:  --format folder, env, shell, json or yaml, or --template FILE',
    );
  return {
    isFolder: false,
    contentOf: (read) => Buffer.from((format === 'json' ? jsonText : yamlText)(nested(read))),
  };
}

function givenVariables(words: readonly string[]): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  for (const word of words) {
    const [, name, text = ''] = /^([\w.-]+)=(.*)$/s.exec(word) ?? [];
    if (name === undefined) throw new UsageError('--var: write NAME=VALUE, as in env=prod');
    if (variables.has(name)) throw new UsageError(`--var: "${name}" is given twice`);
    variables.set(name, text);
  }
  return variables;
}

/** For the formats in which each `/` opens a level. */
function nested(read: PrefixesRead): ReadonlyMap<string, Item> {
  const named = asOneTree(read);
  for (const [name, item] of named)
    if (name.length > MAX_DEPTH && name.split('/').length > MAX_DEPTH)
      throw unusable(item, `is more than ${MAX_DEPTH} levels deep`, 'delete or rename it');
  return named;
}

function filesOf(read: PrefixesRead): Content {
  const named = nested(read);
  const files = new Map<string, Buffer>();
  for (const [name, item] of named) {
    const parts = name.split('/');
    // Git runs the commands that a folder `.git` names.
    if (
      parts.some(
        (part) =>
          /^\.{0,2}$|^\.git$|[\0\\]/i.test(part) || Buffer.byteLength(part) > MAX_NAME_BYTES,
      )
    )
      throw unusable(item, 'is no name for a file inside the folder', 'delete or rename it');
    const above = parts
      .map((_, at) => named.get(parts.slice(0, at).join('/')))
      .find((one) => one !== undefined);
    if (above !== undefined)
      throw unusable(item, `needs a folder where "${above.key}" is a file`, 'rename one of them');
    files.set(name, Buffer.from(item.bytes));
  }
  return files;
}

function modeOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^0?[4-7][0-7]{2}$/.test(text)) return Number.parseInt(text, 8);
  throw new UsageError(`--mode: "${text}" is no mode that lets the owner read, such as 640`);
}
