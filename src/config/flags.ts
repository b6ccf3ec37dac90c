/** The flags of a command line, once it has been parsed. */

export interface Flag {
  /** With its dashes, such as `--data-dir`. */
  readonly name: string;
  readonly value?: string | undefined;
}

/** Splits `--name=value`. */
export function flagOf(word: string): Flag {
  const [, name = word, value] = /^(-[^=]+)=(.*)$/s.exec(word) ?? [];
  return { name, value };
}

export function wordOf({ name, value }: Flag): string {
  return value === undefined ? name : `${name}=${value}`;
}

/** Reads a setting. Its value follows `=`, or is taken from the front of `rest`. */
export function takeSetting(word: string, rest: string[]): Flag {
  const flag = flagOf(word);
  const [next = '--'] = rest;
  const isWhole = flag.value !== undefined || next.startsWith('--') || next === '-h';
  return isWhole ? flag : { name: word, value: rest.shift() };
}

/** Parses a command line that has only settings, as that of `npm start` does. */
export function settingsIn(words: readonly string[]): readonly Flag[] {
  const flags: Flag[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift())
    flags.push(takeSetting(word, rest));
  return flags;
}
