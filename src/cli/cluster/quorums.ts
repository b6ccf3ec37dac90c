/** `synod quorums` and `synod quorums set`. */
import type { Quorums } from '../../client/routes/cluster.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { viewCluster } from './cluster-view.ts';
import { type ChangeOptions, change } from './membership-change.ts';

export async function quorums({ session }: Call<object>): Promise<void> {
  const { quorums: sizes } = await viewCluster(session);
  if (!sizes) throw new CommandError(EXIT.notDone, 'the replica does not know the quorums yet');
  if (session.isJson) session.out.json(sizes);
  else session.out.line(sentenceOf(sizes));
}

export async function set(call: Call<ChangeOptions>): Promise<void> {
  const [election = '', write = ''] = call.args;
  const sizes = {
    phase1: parseWhole('PHASE1', election, 1),
    phase2: parseWhole('PHASE2', write, 1),
  };
  const report = await change(
    call,
    { undone: 'not changed', check: ['quorums'] },
    ({ cluster }, options) => cluster.setQuorums(sizes, options),
  );
  if (report === undefined) return;
  call.session.out.line(sentenceOf(report.after.quorums));
  call.session.out.warnings(report.warnings);
}

function sentenceOf({ phase1, phase2 }: Quorums): string {
  return `voters that an election needs: ${phase1}; that a write needs: ${phase2}`;
}
