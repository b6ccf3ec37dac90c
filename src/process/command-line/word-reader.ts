/**
 * The parser of command lines. commander gets the result, and only checks values, prints help and
 * runs actions. Its own parser would silently accept a repeated option, read `-Vx7q` as `-V`, and
 * mistake a child program's options for options of `synod`.
 */
import { type Flag, flagOf, takeSetting } from '../../config/flags.ts';
import { nearestOf } from '../../config/nearest-name.ts';
import type { StrictCommand, StrictOption, Words } from './strict-command.ts';

export interface CommandLine extends Words {
  readonly command: StrictCommand;
  readonly wantsHelp: boolean;
}

/** A CLI command whose last argument has this name runs a child program, as `synod lock` does. */
const PROGRAM = 'command';
const HELP = ['-h', '--help'];
const NEGATIVE = /^-(\d+|\d*\.\d+)(e[+-]?\d+)?$/;

/** Parses a command line and sets `words` on the invoked command. Throws `UsageError`. */
export function readCommandLine(root: StrictCommand, words: readonly string[]): CommandLine {
  const line = new WordReader(root, words).read();
  line.command.words = line;
  return line;
}

class WordReader {
  readonly #left: string[];
  readonly #given = new Map<StrictOption, string[]>();
  readonly #args: string[] = [];
  readonly #settings: Flag[] = [];
  #command: StrictCommand;
  #program: readonly string[] = [];
  #isAfterDashes = false;
  #argsBeforeDashes = Infinity;
  #wantsHelp = false;

  constructor(root: StrictCommand, words: readonly string[]) {
    this.#command = root;
    this.#left = [...words];
  }

  read(): CommandLine {
    for (let word = this.#left.shift(); word !== undefined; word = this.#left.shift()) {
      if (this.#isAfterDashes) this.#readArgument(word);
      else if (word === '--') this.#readDashes();
      else if (this.#looksLikeOption(word)) this.#readOption(word);
      else this.#readArgument(word);
    }
    const [command, args, program] = [this.#command, this.#args, this.#program];
    const options = [...this.#given].flatMap(([{ long: name = '', required }, values]): Flag[] =>
      required ? values.map((value) => ({ name, value })) : [{ name }],
    );
    const has = (flag: string): boolean => options.some(({ name }) => name === flag);
    // After an argument, `-h` or `-V` may have been meant as a value, as in `put KEY -h`. Fail,
    // because exit status 0 would look like a successful write.
    const mayBeValue = args.length > 0 && !command.scope.isStandalone;
    if (mayBeValue && (this.#wantsHelp || has('--version'))) {
      if (this.#wantsHelp) command.outputHelp();
      const asked = this.#wantsHelp ? '-h or --help asks for help' : '-V asks for the version';
      this.#refuse(`nothing was done, because ${asked}`, this.#dashAdvice());
    }
    // In a script, these usually come from an unset variable.
    const [first] = command.registeredArguments;
    if (this.#runsProgram && first?.required === true && args[0] === '')
      this.#refuse(`the ${first.name()} is empty: give it a value`);
    if (program[0] === '') this.#refuse('the command is empty: name a program to run');
    if (program.length > 0 && has('--json')) {
      this.#refuse('--json has no effect with a COMMAND, which does the printing: leave it out');
    }
    return {
      command,
      options,
      args,
      isAfterDashes: args.length > this.#argsBeforeDashes,
      program,
      settings: this.#settings,
      wantsHelp: this.#wantsHelp,
    };
  }

  get #runsProgram(): boolean {
    return this.#command.registeredArguments.at(-1)?.name() === PROGRAM;
  }

  /** Maximum positional arguments, not counting the program to run. */
  get #maxArguments(): number {
    const { registeredArguments: all } = this.#command;
    if (this.#runsProgram) return all.length - 1;
    return all.at(-1)?.variadic === true ? Infinity : all.length;
  }

  /** A negative number is an argument, unless the command has an option such as `-0`. */
  #looksLikeOption(word: string): boolean {
    if (!word.startsWith('-') || word === '-') return false;
    const hasDigit = this.#command.options.some(({ short = '' }) => NEGATIVE.test(short));
    return hasDigit || !NEGATIVE.test(word);
  }

  #find(flag: string): StrictOption | undefined {
    return this.#command.allOptions.find(({ long, short }) => flag === long || flag === short);
  }

  #readDashes(): void {
    const lacksName = this.#command.registeredArguments[this.#args.length]?.required === true;
    this.#isAfterDashes = true;
    this.#argsBeforeDashes = this.#args.length;
    if (!this.#runsProgram || lacksName) return;
    this.#program = this.#left.splice(0);
    // In a script, a missing command after `--` usually comes from an empty variable.
    if (this.#program.length === 0) this.#refuse('the command after -- is missing');
  }

  #readOption(word: string): void {
    if (HELP.includes(word)) return void (this.#wantsHelp = true);
    const { name: flag, value: attached } = flagOf(word);
    const option = this.#find(flag);
    if (option === undefined) {
      const isSetting = this.#command.takesSettings && flag.startsWith('--');
      if (!isSetting) return this.#readLetters(flag.startsWith('--') ? flag : word);
      return void this.#settings.push(takeSetting(word, this.#left));
    }
    if (!option.required) {
      if (attached !== undefined) this.#refuse(`${flag} takes no value: give it, or leave it out`);
      return this.#take(option, '');
    }
    this.#take(option, attached ?? this.#valueOf(flag));
    if (!option.variadic || attached !== undefined) return;
    for (;;) {
      const [next] = this.#left;
      if (next === undefined || this.#looksLikeOption(next)) return;
      this.#take(option, this.#valueOf(flag));
    }
  }

  /** Reads combined short options such as `-l0`. Inherited options cannot be combined. */
  #readLetters(word: string): void {
    for (const letter of word.slice(1)) {
      const option = this.#command.options.find(({ short }) => short === `-${letter}`);
      if (option === undefined) {
        const known = [...this.#command.allOptions.map(({ long = '' }) => long), '--help'];
        const advice = this.#command.advice.get(word) ?? this.#dashAdvice();
        this.#refuse(`unknown option '${word}'${nearestOf(word, known)}`, advice);
      }
      this.#take(option, '');
    }
  }

  /** Reads an option's value. Refuses another option there, as in `--ttl $EMPTY --json`. */
  #valueOf(flag: string): string {
    const value = this.#left.shift();
    if (value === undefined || value === '--') this.#refuse(`${flag} needs a value`);
    if (!HELP.includes(value) && this.#find(flagOf(value).name) === undefined) return value;
    return this.#refuse(
      `${flag} needs a value, but the option ${value} follows`,
      `if a variable stands between them, it is empty; if that is the value, write  ${flag}=${value}`,
    );
  }

  #take(option: StrictOption, value: string): void {
    const { isRepeatable, long = '', mayBeEmpty, required, variadic } = option;
    const values = this.#given.get(option) ?? [];
    if (value === '' && required && !mayBeEmpty) {
      const advice = this.#command.advice.get(`${long}=`);
      this.#refuse(`${long} is empty: give it a value, or leave it out`, advice);
    }
    if (values.includes(value) && !isRepeatable) return;
    if (values.length > 0 && !variadic && !isRepeatable) {
      this.#refuse(`${long} is given twice, as "${values[0]}" and as "${value}": keep one`);
    }
    this.#given.set(option, [...values, value]);
  }

  #readArgument(word: string): void {
    const { commands } = this.#command;
    if (commands.length > 0 && this.#args.length === 0) {
      const inner = commands.find((one) => one.name() === word || one.aliases().includes(word));
      if (inner !== undefined) return this.#enter(inner);
      if (this.#maxArguments === 0) {
        if (word === 'help') return void (this.#wantsHelp = true);
        const names = commands.map((one) => one.name());
        const habit = this.#command.advice.get(word);
        const nearest = habit === undefined ? nearestOf(word, names) : '';
        this.#refuse(`unknown command '${word}'${nearest}`, habit);
      }
    }
    if (this.#args.length < this.#maxArguments) {
      if (this.#runsProgram && this.#isAfterDashes) this.#refuseProgramAsArgument(word);
      return void this.#args.push(word);
    }
    // Accept a child program without `--` only after a required argument. After an optional KEY,
    // the word could also be meant as a range end, as in etcdctl.
    const hasName = this.#command.registeredArguments[0]?.required === true;
    if (this.#runsProgram && hasName) return this.#readProgram(word);
    const usage = `usage: ${this.#command.fullName} ${this.#command.usage()}`;
    const advice = this.#isAfterDashes ? 'options go before --' : 'quote a string that has spaces';
    const more = this.#args.length === 0 ? '' : `  (${advice})`;
    this.#refuse(`too many arguments: "${word}" would be ignored`, usage.trimEnd() + more);
  }

  /**
   * A script may put the arguments after `--`, and then a second `--` before the program. Without
   * that, they were left out if `word` is a relative path, or if a program would follow them.
   */
  #refuseProgramAsArgument(word: string): void {
    const missing = this.#maxArguments - this.#args.length;
    const next = this.#left[missing - 1];
    const isProgram =
      next === undefined ? this.#args.length === 0 && /^\.\.?\//.test(word) : next !== '--';
    if (!isProgram && (this.#argsBeforeDashes === 0 || word.startsWith('-'))) return;
    const name = this.#command.registeredArguments[this.#args.length]?.name();
    this.#refuse(`the ${name} is missing before --, so "${word}" would not run`);
  }

  #enter(inner: StrictCommand): void {
    const foreign = [...this.#given.keys()].find((option) => !inner.allOptions.includes(option));
    if (foreign !== undefined && !this.#wantsHelp) {
      this.#refuse(`${foreign.long} has no effect with "${inner.name()}": leave it out`);
    }
    this.#command = inner;
  }

  /**
   * Reads a child program given without `--`. A `synod` option after it is rejected as ambiguous:
   * etcdctl would treat it as its own, while Consul would pass it to the program.
   */
  #readProgram(first: string): void {
    if (first === '--') return this.#readDashes();
    const rest = this.#left.splice(0);
    this.#program = [first, ...rest];
    const unclear = rest
      .slice(0, rest.includes('--') ? rest.indexOf('--') : rest.length)
      .map((word) => flagOf(word).name)
      .find((flag) => flag.startsWith('--') && flag !== '--version' && this.#find(flag));
    if (unclear === undefined) return;
    this.#refuse(
      `${unclear} could be an option of synod or of "${first}"`,
      `put the options of synod first, and -- before "${first}"`,
    );
  }

  #dashAdvice(): string | undefined {
    if (this.#runsProgram) return 'the COMMAND and its options go after --';
    if (this.#maxArguments === 0) return undefined;
    const { fullName } = this.#command;
    return `an argument that begins with a dash goes after --:  ${fullName} [OPTIONS] -- ARGUMENTS`;
  }

  #refuse(problem: string, advice?: string): never {
    return this.#command.error(problem, advice);
  }
}
