/**
 * The second table of `--only growth`: the CPU time that the CLI's code takes for an input of a usual
 * size, and for ten times that. It runs in this process. A linear cost has a ratio near 10.
 */
import { type Input, INPUTS } from './growth-inputs.ts';
import { table } from './markdown.ts';

export interface InputGrowth extends Pick<Input, 'what' | 'usual'> {
  readonly fewMs: number;
  readonly manyMs: number;
}

const FACTOR = 10;
const ROUNDS = 5;

export async function measureInputs(isQuick: boolean, only = /(?:)/): Promise<InputGrowth[]> {
  const rows: InputGrowth[] = [];
  for (const { prepare, usual: full, what } of INPUTS.filter((one) => only.test(one.what))) {
    const usual = isQuick ? full / FACTOR : full;
    const [few, many] = [prepare(usual), prepare(FACTOR * usual)];
    await many();
    let [fewMs, manyMs] = [0, 0];
    // Both sides do the same amount of work, so both pay for their garbage.
    for (let left = ROUNDS; left > 0; left -= 1) {
      fewMs += (await cpuMsOf(few, FACTOR)) / ROUNDS;
      manyMs += (await cpuMsOf(many, 1)) / ROUNDS;
    }
    rows.push({ what, usual, fewMs, manyMs });
  }
  return rows;
}

async function cpuMsOf(work: () => unknown, times: number): Promise<number> {
  const before = process.cpuUsage();
  for (let left = times; left > 0; left -= 1) await work();
  const { system, user } = process.cpuUsage(before);
  return (system + user) / 1_000 / times;
}

export function inputGrowthText(rows: readonly InputGrowth[]): string {
  return table(
    ['input', 'CPU, ms', 'CPU ratio'],
    rows.map(({ fewMs, manyMs, usual, what }) => [
      `${usual}; ${FACTOR * usual} ${what}`,
      `${fewMs.toFixed(1)}; ${manyMs.toFixed(1)}`,
      (manyMs / fewMs).toFixed(1),
    ]),
  );
}
