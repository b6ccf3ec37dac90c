/** Generates the cluster secret. docker-compose.yml runs this before starting the replicas. */
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../process/command-line/program-run.ts';
import { drawSecret } from './processes/secret-file.ts';

const command = scriptCommand(
  'node dist/scripts/draw-secret.js',
  'Creates a file with a random secret for a cluster. Only its owner can read it. An existing file is kept.',
  'Exit status: 0 if the file exists now, 1 if it could not be created, 2 if the command line is wrong.',
)
  .argument('<file>')
  .action((file: string) => console.log(`${file}: ${drawSecret(file) ? 'created' : 'kept'}`));

await runProgram('draw-secret', () => void parseCommandLine(command, process.argv.slice(2)));
