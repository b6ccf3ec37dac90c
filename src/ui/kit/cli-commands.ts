/** Commands of the CLI that go to the cluster of this web UI. */
import { printedAdvice, printedCommand } from '../../client/printed-commands.ts';
import { REPLICA_URL } from './replica-url.ts';

const CLUSTER = { '--endpoints': REPLICA_URL };

export function cliCommand(...words: readonly string[]): string {
  return printedCommand(words, CLUSTER);
}

export function withCliCommands(advice: string): string {
  return printedAdvice(advice, CLUSTER);
}
