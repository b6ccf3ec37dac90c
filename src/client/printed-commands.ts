/**
 * Builds the `synod` commands that the CLI and the web UI show. Each gets the options that name its
 * cluster: pasted into another shell, it would otherwise change whichever cluster is current there.
 */
import { shellWord } from './shell-words.ts';

/** Options that name a cluster, such as `--endpoints`, with their values. */
export type ClusterOptions = Readonly<Record<string, string | undefined>>;

/** The commands that send no request. */
const LOCAL =
  /^(?:backup verify|certs|completion|context(?! sync)|dev|fault|help|init|learn|recover|restore|serve|version)(?: |$)/;
const WORD = /(?:'[^']*'|\\'|[^\s'"`”<>|&])+/g;
/** Advice has a command in quotes, or after a colon and two spaces. */
const IN_ADVICE = new RegExp(`(?<=: {2}|&& |["\`“])synod((?: ${WORD.source})+)`, 'g');

/** The command line for these words, which follow `synod`. */
export function printedCommand(words: readonly string[], cluster: ClusterOptions): string {
  return lineOf(words.map(shellWord), cluster);
}

/** Completes the commands in advice whose author, such as a replica, cannot know the options. */
export function printedAdvice(text: string, cluster: ClusterOptions): string {
  return text.replaceAll(IN_ADVICE, (_, rest: string) => lineOf(rest.match(WORD) ?? [], cluster));
}

function lineOf(quoted: readonly string[], cluster: ClusterOptions): string {
  const end = quoted.includes('--') ? quoted.indexOf('--') : quoted.length;
  const given = quoted.slice(0, end).map((word) => /^'?(--[\w-]+)/.exec(word)?.[1]);
  const options = Object.entries(LOCAL.test(quoted.join(' ')) ? {} : cluster)
    .filter(([flag, value]) => value !== undefined && !given.includes(flag))
    .map(([flag, value]) => shellWord(`${flag}=${value}`));
  return ['synod', ...quoted.slice(0, end), ...options, ...quoted.slice(end)].join(' ');
}
