/** `npm run torture`: real replicas under real faults, and a check of what the clients saw. */
import { runProgram } from '../src/process/command-line/program-run.ts';
import { tryCell } from '../test/harness/torture/cell.ts';
import { runControls } from '../test/harness/torture/controls-run.ts';
import { FAULTS } from '../test/harness/torture/faults/catalogue.ts';
import { readMatrix } from '../test/harness/torture/matrix.ts';
import { runMatrix } from '../test/harness/torture/matrix-run.ts';
import { matrixSummary, matrixTable } from '../test/harness/torture/matrix-table.ts';
import { readOptions, type TortureOptions } from '../test/harness/torture/options.ts';
import { requestedRun } from '../test/harness/torture/plan.ts';
import { productionCell } from '../test/harness/torture/production/profile.ts';
import { describeTried } from '../test/harness/torture/summary.ts';
import { WORKLOADS } from '../test/harness/torture/workloads/catalogue.ts';

const STATUS = { asExpected: 0, notAsExpected: 1, skipped: 4 } as const;

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function run(options: TortureOptions): Promise<number> {
  if (options.isList) return list();
  if (options.isTable) return table();
  if (options.profile === 'matrix') {
    return (await runMatrix(options, say)) ? STATUS.asExpected : STATUS.notAsExpected;
  }
  if (options.profile === 'controls') {
    return (await runControls(options, say)) ? STATUS.asExpected : STATUS.notAsExpected;
  }
  const { seed, replicas, network, keepsData, etcd, roundTripMs, readLeaseMs } = options;
  const cell = {
    ...requestedRun(options),
    seed,
    replicas,
    network,
    keepsData,
    etcd,
    roundTripMs,
    readLeaseMs,
  };
  const tried = await tryCell(
    options.profile === 'production' ? productionCell(options) : cell,
    say,
  );
  say(describeTried(tried));
  if (tried.verdict.skipped !== null) return STATUS.skipped;
  return tried.verdict.result === 'green' ? STATUS.asExpected : STATUS.notAsExpected;
}

function list(): number {
  for (const { id, name, title } of [...WORKLOADS, ...FAULTS]) {
    say(`${name.padEnd(15)} ${title} (${id})`);
  }
  return STATUS.asExpected;
}

function table(): number {
  const entries = readMatrix();
  say(`${matrixTable(entries)}\n\n${matrixSummary(entries)}`);
  return STATUS.asExpected;
}

await runProgram('torture', () => run(readOptions(process.argv.slice(2))), { showsBugs: true });
