/** `synod completion`: prints a shell's completion script, and serves the script's queries. */
import type { RootCommand } from '@bomb.sh/tab';
import { Client } from '../client/client.ts';
import type { StrictCommand } from '../process/command-line/strict-command.ts';
import { printable } from '../process/terminal-text.ts';
import { destinationOf } from './destination.ts';

const SHELLS = ['bash', 'zsh', 'fish', 'powershell'];
/** The commands whose argument is a key, and the name of that argument. */
const KEY_ARGUMENTS = new Map([
  ['get', 'key'],
  ['put', 'key'],
  ['del', 'keys'],
  ['incr', 'key'],
  ['watch', 'key'],
  ['history', 'key'],
  ['ls', 'prefix'],
  ['export', 'prefix'],
]);
const MAX_KEYS = 100;
/** The key lookup timeout is short, because the user has just pressed Tab. */
const RESPONSE_MS = 500;

/** In the CommonJS bundle, a static import would take the whole ES module for its default export. */
async function completionOf(program: StrictCommand): Promise<RootCommand> {
  const { default: tab } = await import('@bomb.sh/tab/commander');
  return tab(program);
}

export async function printScript(
  program: StrictCommand,
  wanted: string | undefined,
): Promise<void> {
  const shell = SHELLS.find((one) => one === wanted);
  if (shell === undefined) program.error(`name your shell: ${SHELLS.join(', ')}`);
  (await completionOf(program)).setup('synod', 'synod', shell);
}

/** Shells call `synod complete -- WORD...`, with what was typed so far. */
export async function completeWith(
  program: StrictCommand,
  words: readonly string[],
): Promise<void> {
  const command = program.commands.find((one) => one.name() === words[2]);
  await command?.loadDetails?.();
  const completion = await completionOf(program);
  // A command such as `serve` refuses the common options.
  if (command?.isStandalone === true) completion.options.clear();
  for (const flag of command?.unused ?? []) completion.options.delete(flag.slice(2));
  await offerKeys(completion, words);
  completion.parse(words.slice(2));
}

async function offerKeys(completion: RootCommand, words: readonly string[]): Promise<void> {
  const [, , command = ''] = words;
  const name = KEY_ARGUMENTS.get(command);
  const typed = words.at(-1) ?? '';
  if (name === undefined || typed.startsWith('-')) return;
  const argument = completion.commands.get(command)?.arguments.get(name);
  if (argument === undefined) return;
  const keys = await keysWith(typed);
  argument.handler = (complete) => {
    // Skip unprintable keys, because the shell shows completions unescaped.
    for (const key of keys) if (printable(key) === key) complete(key, '');
  };
}

/** Keys for shell completion. An unreachable cluster gives none, and no error. */
async function keysWith(prefix: string): Promise<readonly string[]> {
  try {
    const { credentials, endpoints } = destinationOf({}, process.env, () => undefined);
    const { fetch, token } = credentials.open();
    const client = new Client(endpoints, { timeoutMs: RESPONSE_MS, fetch, token });
    const { items } = await client.kv.keys({ prefix }, { limit: MAX_KEYS, consistency: 'local' });
    return items.filter((key) => typeof key === 'string');
  } catch {
    return [];
  }
}
