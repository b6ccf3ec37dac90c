/**
 * Flips some bits in the data directory of a stopped replica and reports which ones. `scripts/fault
 * corrupt` runs this in a container, because nothing else can reach the container's volume.
 */
import { runOnPath } from './command-line.ts';
import { flipSomeBits } from './faults/corruption.ts';

const HELP = `usage: node dist/scripts/damage-data.js DIR

Flips bits in a file in DIR, the data directory of a stopped replica, and reports where. When it is
started again, the replica repairs itself from the others. scripts/fault corrupt does all of this.

  --help

Status 0: a file was damaged; 1: none could be damaged; 2: the command line is wrong.`;

runOnPath('damage-data', HELP, flipSomeBits);
