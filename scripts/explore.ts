/**
 * `npm run explore`: visits every state that a small system can reach. The system is the
 * core, the rules of repairs or of the course, or the example that validates the explorer itself. See
 * docs/internals/testing.md.
 */
import { runProgram } from '../src/process/command-line/program-run.ts';
import { CoreSystem } from '../test/harness/explorer/core/core-system.ts';
import { CourseSystem } from '../test/harness/explorer/course/course-system.ts';
import { ALL_CLAUSES, CLAUSES, clausesIn } from '../test/harness/explorer/course/wording.ts';
import {
  type ExplorationOptions,
  type ExplorationProgress,
  type ExplorationReport,
  explore,
} from '../test/harness/explorer/explorer.ts';
import { PaxosExample } from '../test/harness/explorer/paxos-example/example-system.ts';
import { type ExplorationRequest, readRequest } from '../test/harness/explorer/command/options.ts';
import { describe, statusOf } from '../test/harness/explorer/command/summary.ts';
import { RepairSystem } from '../test/harness/explorer/repairs/repair-system.ts';

function run(request: ExplorationRequest): number {
  const startedAt = Date.now();
  const seconds = (): number => (Date.now() - startedAt) / 1000;
  const report = search(request, {
    limits: request.limits,
    onProgress: ({ states, depth, frontier }: ExplorationProgress) => {
      const text = `${states} states, depth ${depth}, ${frontier} pending`;
      process.stderr.write(`\r${text}, ${seconds().toFixed(0)} s   `);
    },
  });
  process.stderr.write('\n');
  process.stdout.write(describe(report, seconds(), request.printsPaths));
  return statusOf(report);
}

function search(
  { model, repairs, scope, text }: ExplorationRequest,
  options: Pick<ExplorationOptions<unknown>, 'limits' | 'onProgress'>,
): ExplorationReport {
  if (model === 'paxos-example') return explore(new PaxosExample(), options);
  if (model === 'repairs') return explore(new RepairSystem(repairs), options);
  if (model === 'course') {
    const clauses = clausesIn(text);
    for (const name of ALL_CLAUSES.filter((one) => !clauses.has(one))) {
      process.stdout.write(`not in the text, so not obeyed: ${CLAUSES[name][0]}\n`);
    }
    return explore(new CourseSystem(clauses), options);
  }
  for (const step of scope.prepared) process.stdout.write(`prepared: ${step}\n`);
  const system = new CoreSystem(scope);
  const report = explore(system, options);
  const { machines, parcels, ghosts } = system.table;
  process.stdout.write(
    `${machines.size} states of single replicas, ${parcels.size} messages, ` +
      `${ghosts.size} histories of votes\n`,
  );
  return report;
}

await runProgram('explore', () => run(readRequest(process.argv.slice(2))), { showsBugs: true });
