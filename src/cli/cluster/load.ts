/** `synod load`: what each token or user asks of the cluster. */
import type { CallerLoad } from '../../client/routes/cluster.ts';
import type { Call } from '../command-tree.ts';
import { amount } from '../progress.ts';

const COUNTS = ['REQUESTS', 'REFUSALS', 'RECEIVED', 'SENT'];

export async function load({ options, session }: Call<{ readonly total?: true }>): Promise<void> {
  const { out } = session;
  const found = await session.read(({ cluster }, call) => cluster.load(call));
  const isTotal = options.total === true;
  const size = (bytes: number): string =>
    out.isTerminal ? amount(Math.round(bytes), 'bytes') : `${Math.round(bytes)}`;
  const rowOf = ({ name, perSecond, total, watches }: CallerLoad): readonly string[] => {
    const { receivedBytes, refusals, requests, sentBytes } = isTotal ? total : perSecond;
    const counts = [requests, refusals].map((count) => count.toFixed(isTotal ? 0 : 1));
    return [name, ...counts, size(receivedBytes), size(sentBytes), `${watches}`];
  };
  const head = ['CALLER', ...COUNTS.map((count) => (isTotal ? count : `${count}/S`)), 'WATCHES'];
  if (session.isJson) out.json(found);
  else out.table(head, found.callers.map(rowOf));
  for (const { id } of found.missing)
    out.note(`The load of replica ${id} is not included: it does not answer.`);
}
