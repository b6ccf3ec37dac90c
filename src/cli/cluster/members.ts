/** `synod members` and its subcommands. */
import type { ChangeReport } from '../../client/routes/cluster.ts';
import { DEFAULT_READ_LEASE_MS } from '../../config/read-lease-length.ts';
import { UsageError } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { parseDuration, parseWhole, roundedDuration } from '../durations.ts';
import type { Send } from '../session.ts';
import { viewCluster } from './cluster-view.ts';
import { type ChangeOptions, change } from './membership-change.ts';
import { roleOf } from './status.ts';

export interface AddOptions extends ChangeOptions {
  readonly nonVoting?: boolean;
}
export interface RemoveOptions extends ChangeOptions {
  readonly yes?: boolean;
}
export interface ReadLeaseOptions extends ChangeOptions {
  readonly length?: string;
}

const HEAD = ['REPLICA', 'ROLE', 'VERSION', 'PEERS', 'CLIENTS'];

export async function members({ session }: Call<object>): Promise<void> {
  const view = await viewCluster(session);
  if (session.isJson) return session.out.json(view);
  const rows = view.members.map((member) => [
    String(member.id),
    roleOf(member, view),
    member.version,
    member.peerUrl,
    member.clientUrl,
  ]);
  session.out.table(HEAD, rows);
}

export function add(call: Call<AddOptions>): Promise<void> {
  const [id, peerUrl = '', clientUrl = ''] = call.args;
  const role = call.options.nonVoting === true ? 'nonVoting' : undefined;
  const member = { id: replica(id), peerUrl, clientUrl, role } as const;
  return execute(call, `replica ${id} was added`, ({ cluster }, options) =>
    cluster.memberAdd(member, options),
  );
}

export async function remove(call: Call<RemoveOptions>): Promise<void> {
  const id = replica(call.args[0]);
  if (call.options.dryRun !== true) {
    await call.session.confirm(`Remove replica ${id} from the cluster?`, call.options);
  }
  await execute(call, `replica ${id} was removed`, ({ cluster }, options) =>
    cluster.memberRemove(id, options),
  );
}

export function promote(call: Call<ChangeOptions>): Promise<void> {
  const id = replica(call.args[0]);
  return execute(call, `replica ${id} is a voter`, ({ cluster }, options) =>
    cluster.memberPromote(id, options),
  );
}

export function replace(call: Call<ChangeOptions>): Promise<void> {
  const [old, id, peerUrl = '', clientUrl = ''] = call.args;
  const [oldId, successor] = [replica(old), { id: replica(id), peerUrl, clientUrl }];
  return execute(call, `replica ${id} replaces ${old}`, ({ cluster }, options) =>
    cluster.memberReplace(oldId, successor, options),
  );
}

export function move(call: Call<ChangeOptions>): Promise<void> {
  const [text, peerUrl = '', clientUrl = ''] = call.args;
  const id = replica(text);
  return execute(call, `replica ${id} has a new address`, ({ cluster }, options) =>
    cluster.memberUpdate(id, { peerUrl, clientUrl }, options),
  );
}

export async function readLease(call: Call<ReadLeaseOptions>): Promise<void> {
  const [text, state] = call.args;
  const { length } = call.options;
  const id = replica(text);
  if (state !== 'on' && state !== 'off') throw new UsageError(`expected on or off, not "${state}"`);
  if (state === 'off' && length !== undefined) throw new UsageError('--length requires "on"');
  const lengthMs = length === undefined ? DEFAULT_READ_LEASE_MS : parseDuration('--length', length);
  const lasting = state === 'on' ? `, with a length of ${roundedDuration(`${lengthMs}ms`)}` : '';
  const effect = `the read lease of replica ${id} is ${state}${lasting}`;
  const write = { undone: 'not changed', check: ['status'], effect };
  const report = await change(call, write, ({ cluster }, options) =>
    state === 'on'
      ? cluster.setReadLease(id, { lengthMs, ...options })
      : cluster.removeReadLease(id, options),
  );
  if (report === undefined) return;
  const { out } = call.session;
  out.line(effect);
  out.warnings(report.warnings);
  if (state === 'on')
    out.note(
      'Reads use it with --consistency lease, or if the setting defaultConsistency is lease.',
    );
}

export async function priority(call: Call<ChangeOptions>): Promise<void> {
  const id = replica(call.args[0]);
  const number = parseWhole('the priority', call.args[1] ?? '');
  const effect = `replica ${id} has the priority ${number}`;
  const write = { undone: 'not changed', check: ['status'], effect };
  const report = await change(call, write, ({ cluster }, options) =>
    cluster.setPriority(id, number, options),
  );
  if (report === undefined) return;
  call.session.out.line(effect);
  call.session.out.warnings(report.warnings);
}

async function execute(
  call: Call<ChangeOptions>,
  done: string,
  send: Send<ChangeReport, ChangeOptions>,
): Promise<void> {
  const { out } = call.session;
  const report = await change(call, { undone: 'not changed', check: ['members'] }, send);
  if (report === undefined) return;
  out.line(`${done}; voters: ${report.after.voters.join(', ')}`);
  out.warnings(report.warnings);
  if (call.session.context !== undefined)
    out.note(`To update your context:  ${out.command('context', 'sync')}`);
}

function replica(text: string | undefined): number {
  return parseWhole('the id of a replica', text ?? '', 1);
}
