/**
 * Gives every word of a command line its meaning, or refuses it. commander alone would let the last
 * of two options win, take `-Vx7q` for `-V`, and take the options of a program for those of `synod`.
 * So it gets the words in a form that has only one reading.
 */
import type { Command, Option } from 'commander';
import { nearestOf } from '../config/nearest-name.ts';
import { isProgram } from './programs.ts';

export interface CommandLine {
  readonly command: Command;
  /** Each is one word: `--ttl=30s`. */
  readonly options: readonly string[];
  readonly args: readonly string[];
  /** What `lock`, `elect` or `watch` should run; otherwise empty. */
  readonly program: readonly string[];
  readonly wantsHelp: boolean;
}

/** The name of the last argument of a command that runs a program. */
const PROGRAM = 'command';
const HELP = ['-h', '--help'];
const NEGATIVE = /^-(\d+|\d*\.\d+)(e[+-]?\d+)?$/;
/** Given twice, they add up. */
const LISTS = ['--endpoints'];
/** For any other, an empty value is a variable of the shell that was not set. */
const MAY_BE_EMPTY = ['--prefix', '--start', '--end', '--value'];

/** What users of etcd, Consul and Redis type, by the command before it. */
const HABITS: ReadonlyMap<string, string> = new Map([
  ['synod set', 'to write a key:  synod put KEY VALUE'],
  ['synod keys', 'to list keys:  synod ls PREFIX'],
  ['synod kv', 'leave "kv" out:  synod put KEY VALUE'],
  ['synod snapshot', 'to take one:  synod backup FILE'],
  ['get --prefix', 'to read several keys:  synod ls PREFIX'],
]);

/** Refuses with `error` of the command. */
export function readCommandLine(root: Command, words: readonly string[]): CommandLine {
  return new WordReader(root, words).read();
}

/** Without `synod`. */
export function pathOf(command: Command): readonly string[] {
  return command.parent === null ? [] : [...pathOf(command.parent), command.name()];
}

/** Its own, and those of every command. */
function optionsOf(command: Command): readonly Option[] {
  let root = command;
  while (root.parent !== null) root = root.parent;
  return root === command ? root.options : [...command.options, ...root.options];
}

class WordReader {
  readonly #left: string[];
  readonly #given = new Map<Option, string[]>();
  readonly #args: string[] = [];
  #command: Command;
  #program: readonly string[] = [];
  #isAfterDashes = false;
  #wantsHelp = false;

  constructor(root: Command, words: readonly string[]) {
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
    const options = [...this.#given].flatMap(([{ long = '', required }, values]) => {
      if (LISTS.includes(long)) return [`${long}=${values.join(',')}`];
      return required ? values.map((value) => `${long}=${value}`) : [long];
    });
    // Status 0 would tell a script that its value `-h` was written.
    if (args.length > 0 && (this.#wantsHelp || options.includes('--version'))) {
      if (this.#wantsHelp) command.outputHelp();
      const asked = this.#wantsHelp ? '-h or --help asks for help' : '-V asks for the version';
      this.#refuse(`nothing was done, because ${asked}`, this.#dashAdvice());
    }
    if (program.length > 0 && options.includes('--json')) {
      this.#refuse('--json has no effect with a COMMAND, which does the printing: leave it out');
    }
    return { command, options, args, program, wantsHelp: this.#wantsHelp };
  }

  get #runsProgram(): boolean {
    return this.#command.registeredArguments.at(-1)?.name() === PROGRAM;
  }

  /** Without the program. */
  get #mostArguments(): number {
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

  #find(flag: string): Option | undefined {
    return optionsOf(this.#command).find(({ long, short }) => flag === long || flag === short);
  }

  #readDashes(): void {
    const lacksName = this.#command.registeredArguments[this.#args.length]?.required === true;
    this.#isAfterDashes = true;
    if (!this.#runsProgram || lacksName) return;
    this.#program = this.#left.splice(0);
    // In a script, this is a variable that was empty.
    if (this.#program.length === 0) this.#refuse('the command after -- is missing');
  }

  #readOption(word: string): void {
    if (HELP.includes(word)) return void (this.#wantsHelp = true);
    const [, flag = word, attached] = /^(--[^=]+)=(.*)$/s.exec(word) ?? [];
    const option = this.#find(flag);
    if (option === undefined) return this.#readLetters(flag);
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

  /** Such as `-l0`. Only the command's own options can be joined. */
  #readLetters(word: string): void {
    for (const letter of word.slice(1)) {
      const option = this.#command.options.find(({ short }) => short === `-${letter}`);
      if (option === undefined) {
        const known = optionsOf(this.#command).map(({ long = '' }) => long);
        const advice = HABITS.get(`${this.#command.name()} ${word}`) ?? this.#dashAdvice();
        this.#refuse(`unknown option '${word}'${nearestOf(word, known)}`, advice);
      }
      this.#take(option, '');
    }
  }

  /** An empty variable of the shell must not turn the next option into the value. */
  #valueOf(flag: string): string {
    const value = this.#left.shift();
    if (value === undefined || value === '--') this.#refuse(`${flag} needs a value`);
    if (!HELP.includes(value) && this.#find(value.replace(/=.*/s, '')) === undefined) return value;
    return this.#refuse(
      `${flag} needs a value, but the option ${value} follows`,
      `if that is the value, write  ${flag}=${value}`,
    );
  }

  #take(option: Option, value: string): void {
    const { long = '', variadic } = option;
    const values = this.#given.get(option) ?? [];
    const isList = LISTS.includes(long);
    const isEmpty = isList ? /^[\s,]*$/.test(value) : value === '' && option.required;
    if (isEmpty && !MAY_BE_EMPTY.includes(long)) {
      this.#refuse(`${long} is empty: give it a value, or leave it out`);
    }
    if (values.includes(value)) return;
    if (values.length > 0 && !variadic && !isList) {
      this.#refuse(`${long} is given twice, as "${values[0]}" and as "${value}": keep one`);
    }
    this.#given.set(option, [...values, value]);
  }

  #readArgument(word: string): void {
    const { commands } = this.#command;
    if (commands.length > 0 && this.#args.length === 0) {
      const inner = commands.find((one) => one.name() === word);
      if (inner !== undefined) return this.#enter(inner);
      if (this.#mostArguments === 0) {
        if (word === 'help') return void (this.#wantsHelp = true);
        const names = commands.map((one) => one.name());
        const habit = HABITS.get(`${this.#command.name()} ${word}`);
        const nearest = habit === undefined ? nearestOf(word, names) : '';
        this.#refuse(`unknown command '${word}'${nearest}`, habit);
      }
    }
    if (this.#args.length < this.#mostArguments) return void this.#args.push(word);
    // After an optional KEY, a word may as well be meant as the end of a range, as in etcdctl.
    const hasName = this.#command.registeredArguments[0]?.required === true;
    if (this.#runsProgram && hasName) return this.#readProgram(word);
    const usage = ['usage: synod', ...pathOf(this.#command), this.#command.usage()].join(' ');
    const advice = this.#isAfterDashes ? 'options go before --' : 'quote a text that has spaces';
    const more = this.#args.length === 0 ? '' : `  (${advice})`;
    this.#refuse(`too many arguments: "${word}" would be ignored`, usage.trimEnd() + more);
  }

  #enter(inner: Command): void {
    const own = this.#command.options.find((option) => this.#given.has(option));
    if (own !== undefined && this.#command.parent !== null) {
      this.#refuse(`${own.long} has no effect with "${inner.name()}": leave it out`);
    }
    // It reads its own words, so it only gets here behind an option of another command.
    if (this.#command.parent === null && isProgram(inner.name()) && !this.#wantsHelp) {
      const name = inner.name();
      this.#refuse(`"${name}" must be the first word; "synod help ${name}" shows its options`);
    }
    this.#command = inner;
  }

  /** Without `--`. etcdctl would keep an option that follows, and Consul would pass it on. */
  #readProgram(first: string): void {
    if (first === '--') return this.#readDashes();
    const rest = this.#left.splice(0);
    this.#program = [first, ...rest];
    if (this.#isAfterDashes) return;
    const unclear = rest
      .slice(0, rest.includes('--') ? rest.indexOf('--') : rest.length)
      .map((word) => word.replace(/=.*/s, ''))
      .find((flag) => flag.startsWith('--') && flag !== '--version' && this.#find(flag));
    if (unclear === undefined) return;
    this.#refuse(
      `${unclear} could be an option of synod or of "${first}"`,
      `put the options of synod first, and -- before "${first}"`,
    );
  }

  #dashAdvice(): string | undefined {
    if (this.#runsProgram) return 'the COMMAND and its options go after --';
    if (this.#mostArguments === 0) return undefined;
    const name = pathOf(this.#command).join(' ');
    return `an argument that begins with a dash goes after --:  synod ${name} [OPTIONS] -- ARGUMENTS`;
  }

  #refuse(problem: string, advice?: string): never {
    return this.#command.error(`error: ${problem}${advice === undefined ? '' : `\n  ${advice}`}`);
  }
}
