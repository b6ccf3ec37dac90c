/** `scripts/demo`: like `synod learn lost-leader`, and also for the containers of a checkout. */
import { CHECKOUT } from '../src/dev/called-as.ts';
import { showLostLeader } from '../src/dev/lost-leader.ts';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { StrictOption } from '../src/process/command-line/strict-command.ts';

const command = scriptCommand(
  'scripts/demo',
  'Kills the leader of a cluster and shows that nothing is lost. Uses the running cluster (npm run ' +
    'cluster or docker compose up), which needs at least three replicas and no active faults.',
  'If no cluster is running, the demo starts one for itself.',
)
  .option('--data <dir>', 'the cluster of "npm run cluster -- --data DIR" (default: ./data)')
  .addOption(new StrictOption('--compose', 'the cluster of "docker compose up"').conflicts('data'));

await runProgram('demo', () =>
  showLostLeader(parseCommandLine(command, process.argv.slice(2)).opts(), CHECKOUT),
);
