/** Executes the negative controls, and says whether each one is red, as it must be. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseHistory } from '../checkers/history.ts';
import { tryCell, type Cell, type Tried } from './cell.ts';
import { CONTROLS, whatIsWrong, type Control } from './controls.ts';
import { damagedHistory } from './damaged-history.ts';
import type { Fault } from './fault.ts';
import { LEADER_APART, OVERDUE_HOLDER, OVERDUE_LEASE } from './faults/leader-apart.ts';
import { LYING_DISKS, POWER_CUT_OF_ALL } from './faults/lying-disk.ts';
import { UsageError } from '../../../src/process/exit-status.ts';
import type { TortureOptions } from './options.ts';
import { faultsOf, workloadsOf } from './plan.ts';
import { plantedServer } from './planted.ts';
import { describeTried } from './summary.ts';
import type { Workload } from './workload.ts';

type Say = (line: string) => void;

const OWN_FAULTS = [LEADER_APART, LYING_DISKS, OVERDUE_HOLDER, OVERDUE_LEASE, POWER_CUT_OF_ALL];

const DAMAGED = 'damaged-history';
/** The length of the run without faults, whose histories are damaged afterwards. */
const UNDISTURBED_MINUTES = 0.3;

/** Returns false if a control is not red. `--name` selects a single control. */
export async function runControls(options: TortureOptions, say: Say): Promise<boolean> {
  let areRed = true;
  const note = (name: string, wrong: string | undefined): void => {
    say(`control ${name}: ${wrong ?? 'red, as expected'}`);
    if (wrong !== undefined) areRed = false;
  };
  const { name: only } = options;
  const names = [...CONTROLS.map(({ name }) => name), DAMAGED];
  if (only !== undefined && !names.includes(only)) {
    throw new UsageError(`--name: must be one of ${names.join(', ')}, not "${only}"`);
  }
  for (const control of CONTROLS.filter(({ name }) => only === undefined || name === only)) {
    const tried = await runControl(control, options, say);
    say(describeTried(tried));
    const { skipped } = tried.verdict;
    if (skipped === null) note(control.name, whatIsWrong(control, tried.verdict));
    else say(`control ${control.name}: not run`);
  }
  if (only === undefined || only === DAMAGED) {
    for (const [workload, wrong] of await runDamaged(options, say)) {
      note(`${DAMAGED} of ${workload}`, wrong);
    }
  }
  return areRed;
}

async function runControl(control: Control, options: TortureOptions, say: Say): Promise<Tried> {
  const { minutes, sabotage, planted, title } = control;
  say(`control ${control.name}: ${title}`);
  const server = planted === undefined ? undefined : await plantedServer(planted);
  try {
    return await tryCell(
      {
        ...cellOf(options, control.name),
        etcd: control.etcd ?? 'none',
        readLeaseMs: control.readLeaseMs,
        workloads: workloadsOf(control.workloads),
        faults: controlFaults(control),
        minutes: options.minutes ?? minutes,
        sabotage: new Set(sabotage === undefined ? [] : [sabotage]),
        needs: server === undefined ? {} : { main: server.main },
      },
      say,
    );
  } finally {
    await server?.remove();
  }
}

/** Some controls have faults of their own, which are too narrow or too severe for the catalogue. */
export function controlFaults({ faults }: Control): readonly Fault[] {
  return faults.flatMap((name) => {
    const own = OWN_FAULTS.find((fault) => fault.name === name);
    return own === undefined ? faultsOf([name]) : [own];
  });
}

/** Without faults all workloads must be green. With one changed response, each must be red. */
async function runDamaged(
  options: TortureOptions,
  say: Say,
): Promise<ReadonlyMap<string, string | undefined>> {
  const workloads = workloadsOf(['all']);
  const minutes = options.minutes ?? UNDISTURBED_MINUTES;
  const cell = { ...cellOf(options, DAMAGED), workloads, faults: [], minutes };
  const tried = await tryCell(cell, say);
  say(describeTried(tried));
  if (tried.verdict.result !== 'green')
    return new Map([['none', 'the run is red even without a changed response']]);
  return new Map(
    workloads.map((workload) => [workload.name, checkDamaged(workload, tried.folder)] as const),
  );
}

function checkDamaged(workload: Workload, folder: string): string | undefined {
  const text = readFileSync(join(folder, 'history', `${workload.name}.jsonl`), 'utf8');
  const damaged = damagedHistory(workload.id, parseHistory(text));
  if (damaged === undefined) return 'its history has no response that could be changed';
  const isRed = workload.check(damaged, true).some(({ result }) => result === 'failed');
  return isRed ? undefined : 'it is green although a response is wrong';
}

function cellOf(
  { seed, replicas, network, keepsData, etcd }: TortureOptions,
  name: string,
): Pick<Cell, 'name' | 'seed' | 'replicas' | 'network' | 'keepsData' | 'etcd'> {
  return { name: `control-${name}`, seed, replicas, network, keepsData, etcd };
}
