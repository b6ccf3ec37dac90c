/** `draw-secret FILE`: creates a file with a secret for a cluster, unless the file exists. */
import { runOnPath } from './command-line.ts';
import { drawSecret } from './processes/secret-file.ts';

const HELP = `usage: node dist/scripts/draw-secret.js FILE

Creates FILE with a random secret for a cluster. Only its owner can read it. An existing file is kept.

  --help

Exit status: 0 if the file exists now, 1 if it could not be created, 2 if the command line is wrong.`;

runOnPath('draw-secret', HELP, (file) => `${file}: ${drawSecret(file) ? 'created' : 'kept'}`);
