/** `synod members apply`. */
import type { Call } from '../../command-tree.ts';
import { parseWait } from '../../durations.ts';
import { readTextFile } from '../../input.ts';
import { parseMembers } from './declared-members.ts';
import { applyMembers } from './reconciliation.ts';
import { describeStep } from './steps.ts';

export interface ApplyOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly wait?: string;
}

export async function apply({ args, options, session }: Call<ApplyOptions>): Promise<void> {
  const [file = ''] = args;
  const { dryRun = false, wait = dryRun ? '0' : '5m' } = options;
  const { out } = session;
  const waitMs = parseWait('--wait', wait);
  const declared = parseMembers(await readTextFile(file), file === '-' ? 'standard input' : file);
  const result = await applyMembers(session.client.cluster, declared, {
    waitMs,
    dryRun,
    note: session.options.note,
    log: (line) => out.note(line),
    confirm: (ids) =>
      session.confirm(`Remove replica ${ids.join(', ')} from the cluster?`, options),
    connect: (url) => session.connectTo([url]).cluster,
  });
  if (session.isJson) return out.json(result);
  if (!result.changed) return out.line('the members are as declared; nothing to do');
  if (dryRun) {
    for (const step of result.steps) out.line(describeStep(step));
    return out.note('Nothing was changed.');
  }
  out.line('the members are as declared now');
  if (session.context !== undefined)
    out.note(`To update your context:  ${out.command('context', 'sync')}`);
}
