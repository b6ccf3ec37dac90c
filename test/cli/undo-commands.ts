/** Runs `synod undo`, `rollback` and `history` in this process, with a token. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Call } from '../../src/cli/command-tree.ts';
import { Output, type Sink } from '../../src/cli/output.ts';
import * as sessions from '../../src/cli/session.ts';
import { textOf } from '../http/access/tokens.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

export interface User {
  readonly endpoints: string;
  readonly tokenFile?: string;
  readonly json?: boolean;
  readonly isTerminal?: boolean;
  /** What other clients do while the user reads the preview. */
  readonly meanwhile?: () => Promise<unknown>;
  /** The module of a mutant, whose commands throw errors of their own classes. */
  readonly code?: typeof sessions;
}

export function tokenFileOf(name: string): string {
  const file = path.join(temporaryFolder(), 'token');
  writeFileSync(file, textOf(name), { mode: 0o600 });
  return file;
}

/** Runs a command and confirms its preview. Returns the exit status and all that was printed. */
export async function run<Options>(
  { code = sessions, isTerminal, meanwhile, ...connection }: User,
  command: (call: Call<Options>) => Promise<number | void>,
  argument: string,
  options: NoInfer<Options>,
): Promise<string> {
  let said = '';
  const paper: Sink = {
    isTTY: isTerminal,
    write: (text) => ((said += String(text)), true),
    once: () => undefined,
  };
  const out = new Output(paper, paper, {});
  const session = new code.Session({ timeout: '1m', ...connection }, out, {});
  session.confirm = async () => void (await meanwhile?.());
  const status = await code.runReported(out, () =>
    command({ session, args: [argument], program: [], options }),
  );
  await session.close();
  return `${status}: ${said}`;
}
