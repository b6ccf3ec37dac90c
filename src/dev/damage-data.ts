/**
 * Flips some bits in the data directory of a stopped replica and reports which ones. `scripts/fault
 * corrupt` runs this in a container, because nothing else can reach the container's volume.
 */
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../process/command-line/program-run.ts';
import { flipSomeBits } from './faults/corruption.ts';

const command = scriptCommand(
  'node dist/scripts/damage-data.js',
  'Flips bits in a file in the data directory of a stopped replica, and reports where. When it is ' +
    'started again, the replica repairs itself from the others. scripts/fault corrupt does all of this.',
  'Exit status: 0 if a file was damaged, 1 if none could be, 2 if the command line is wrong.',
)
  .argument('<dir>')
  .action((dir: string) => console.log(flipSomeBits(dir)));

await runProgram('damage-data', () => void parseCommandLine(command, process.argv.slice(2)));
