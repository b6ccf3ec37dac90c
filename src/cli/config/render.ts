/** `synod render`: writes prefixes as files, checks them, and has a program reload them. */
import { once } from 'node:events';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { needWholeOutput } from '../../process/lost-output.ts';
import type { Call } from '../command-tree.ts';
import { ProcessFamily } from '../coordination/process-family.ts';
import { parseDuration } from '../durations.ts';
import { flagOf, refuseBeside } from '../option-pairs.ts';
import { envText } from './env-writer.ts';
import { Follower, type FollowOptions } from './follower.ts';
import { formatOfName } from './formats.ts';
import { byName, byVariable, textOf, unusable } from './names.ts';
import { type Content, OutputPath } from './output-path.ts';
import type { PrefixesRead } from './prefixes.ts';
import { jsonText, yamlText } from './tree-writer.ts';

interface RenderOptions extends FollowOptions {
  readonly to?: string;
  readonly format?: 'folder' | 'env' | 'json' | 'yaml';
  readonly template?: string;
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

const MAX_NAME_BYTES = 255;

export async function render({ options, session }: Call<RenderOptions>): Promise<void> {
  const { check, follow = false, reload, to } = options;
  const follower = new Follower(session, options);
  const timeoutMs = parseDuration('--command-timeout', options.commandTimeout);
  const { contentOf, isFolder } = await rendererOf(options);
  if (to === undefined || to === '-') {
    const stray = (['mode', 'check', 'reload', 'follow'] as const).find(
      (name) => options[name] !== undefined,
    );
    if (stray !== undefined || isFolder)
      throw new UsageError(`${stray === undefined ? 'a folder' : flagOf(stray)} needs --to PATH`);
    const content = contentOf(await follower.read());
    needWholeOutput('the output is incomplete');
    if (Buffer.isBuffer(content)) await session.out.bytes(content);
    return;
  }
  const output = new OutputPath(to, isFolder, modeOf(options.mode));
  const run = (what: string, command: string, file: string) =>
    runCommand({ what, command, file, timeoutMs });
  const write = async (): Promise<void> => {
    const read = await follower.read();
    const hasChanged = await output.replace(contentOf(read), async (draft) => {
      if (check !== undefined) await run('check', check, draft);
      if (reload !== undefined) output.needsReload = true;
    });
    if (hasChanged || !follow)
      session.out.fields(hasChanged ? 'wrote' : 'unchanged', to, `revision ${read.revision}`);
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

async function rendererOf(options: RenderOptions): Promise<Renderer> {
  const { template, to = '' } = options;
  refuseBeside(options, 'template', ['format']);
  const named =
    template === undefined ? (to.endsWith('/') ? 'folder' : formatOfName(to)) : undefined;
  const format = options.format ?? named;
  const stray = (['allow', 'upper'] as const).find((name) => options[name] !== undefined);
  if (stray !== undefined && format !== 'env')
    throw new UsageError(`${flagOf(stray)} is only for --format env`);
  if (template !== undefined) {
    if (!existsSync(template))
      throw new UsageError(`--template: there is no file or folder ${template}`);
    if (existsSync(to) && `${realpathSync(to)}/`.startsWith(`${realpathSync(template)}/`))
      throw new UsageError(`--to ${to} would overwrite the template: name another path`);
    const { openTemplates } = await import('./template.ts');
    // A mistake in the template ends the command at once. Later, each render reads it again.
    openTemplates(template);
    return {
      isFolder: statSync(template).isDirectory(),
      contentOf: (read) => openTemplates(template)(read),
    };
  }
  if (format === 'folder') return { isFolder: true, contentOf: filesOf };
  if (format === 'env')
    return {
      isFolder: false,
      contentOf: (read) => Buffer.from(envText(byVariable(read, options))),
    };
  if (format !== 'json' && format !== 'yaml')
    throw new UsageError(
      'say what to write:  --format folder, env, json or yaml, or --template FILE',
    );
  return {
    isFolder: false,
    contentOf: (read) => Buffer.from((format === 'json' ? jsonText : yamlText)(textsOf(read))),
  };
}

function textsOf(read: PrefixesRead): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  for (const [name, item] of byName(read)) texts.set(name, textOf(item));
  return texts;
}

function filesOf(read: PrefixesRead): Content {
  const named = byName(read);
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

async function runCommand({
  command,
  file,
  timeoutMs,
  what,
}: Readonly<Record<'what' | 'command' | 'file', string>> & {
  readonly timeoutMs: number;
}): Promise<void> {
  const family = new ProcessFamily(['/bin/sh', '-c', command, what, file], {}, true, 0);
  family.child.stdin?.end();
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    family.signalAll('SIGKILL');
  }, timeoutMs);
  try {
    const [status, signal] = await once(family.child, 'exit');
    if (status === 0) return;
    const how = isLate
      ? `did not end within ${timeoutMs} ms`
      : `failed with ${signal ?? `status ${status}`}`;
    throw new CommandError(EXIT.failed, `the ${what} ${how}`);
  } finally {
    clearTimeout(timer);
    family.dismissGuard();
  }
}
