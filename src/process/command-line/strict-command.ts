/** Extends commander's commands and options with the metadata that `word-reader.ts` needs. */
import { Command, type Help, Option, type ParseOptionsResult } from 'commander';
import type { Flag } from '../../config/flags.ts';
import type { ConfigSources } from '../../config/setting-sources.ts';
import { UsageError } from '../exit-status.ts';

/** A command line, split into options, arguments, a program to run, and replica settings. */
export interface Words {
  /** The options, by their long names. */
  readonly options: readonly Flag[];
  readonly args: readonly string[];
  /** Whether the last argument came after `--`. */
  readonly isAfterDashes?: boolean;
  /** The program and arguments that a command such as `lock` runs. Empty for other commands. */
  readonly program: readonly string[];
  /** Replica settings. Empty unless the command takes settings. */
  readonly settings: readonly Flag[];
}

export class StrictOption extends Option {
  isRepeatable = false;
  mayBeEmpty = false;

  /** Lets the option be given several times. Its value is a list unless the parser is replaced. */
  repeatable(): this {
    this.isRepeatable = true;
    return this.argParser((value, earlier?: readonly string[]) => [...(earlier ?? []), value]);
  }

  /** Allows an empty value, which is otherwise refused as a likely unset shell variable. */
  allowEmpty(): this {
    this.mayBeEmpty = true;
    return this;
  }
}

export class StrictCommand extends Command {
  declare readonly commands: readonly StrictCommand[];
  declare readonly options: readonly StrictOption[];
  declare parent: StrictCommand | null;
  declare readonly emit: (event: string, value?: string) => boolean;

  /** The command-line options and arguments that this command was invoked with. */
  words: Words = { options: [], args: [], program: [], settings: [] };
  isStandalone = false;
  takesSettings = false;
  /** Hints to print for unknown options or subcommands, and for empty options such as `--prefix=`. */
  readonly advice = new Map<string, string>();
  /** The inherited options that have no effect here. Help and completion leave them out. */
  readonly unused = new Set<string>();
  /** Example lines at the end of the command's help. */
  examples: readonly string[] = [];
  /** Lazily loads slow data that only help and completion need, such as the list of settings. */
  loadDetails: (() => Promise<void>) | undefined;

  constructor(name?: string) {
    super(name);
    this.exitOverride();
  }

  /**
   * Marks the command as a separate program: it inherits no options from its parents, and its
   * subcommands inherit its options.
   */
  standalone(): this {
    this.isStandalone = true;
    return this;
  }

  /** Refuses an inherited option. `why` follows the flag in the message. */
  without(flag: string, why: string): this {
    this.unused.add(flag);
    return this.hook('preAction', () => {
      if (this.words.options.some(({ name }) => name === flag))
        this.throwWithUsage(new UsageError(`${flag} has no effect: ${why}`));
    });
  }

  /** Treats unknown options as replica settings, which `src/config` validates. */
  withSettings(): this {
    this.takesSettings = true;
    return this;
  }

  /** The command whose options this one inherits: the nearest standalone command, or the root. */
  get scope(): StrictCommand {
    return this.isStandalone || this.parent === null ? this : this.parent.scope;
  }

  get allOptions(): readonly StrictOption[] {
    return this.scope === this ? this.options : [...this.options, ...this.scope.options];
  }

  /** The command's path below the root command, such as `['leader', 'transfer']`. */
  get path(): readonly string[] {
    return this.parent === null ? [] : [...this.parent.path, this.name()];
  }

  /** The command as users type it, such as `synod leader transfer`. */
  get fullName(): string {
    return this.parent === null ? this.name() : `${this.parent.fullName} ${this.name()}`;
  }

  /** The settings given to this command, in the form that `loadConfig` takes. */
  get settingSources(): ConfigSources {
    const otherFlags = this.options.map(({ long = '' }) => long);
    return { flags: this.words.settings, env: process.env, otherFlags };
  }

  /** Fails if the user passed an option that has no effect. `when` says why: `with --list`. */
  refuseUnused(isUnused: (name: string) => boolean, when: string): void {
    const typed = this.words.options.map(({ name }) => name.slice(2));
    const name = typed.find(isUnused);
    if (name !== undefined) this.error(`--${name} has no effect ${when}`);
  }

  /** Throws each of commander's errors as a `UsageError`, for the program's runner to print. */
  override error(message: string, advice?: string | object): never {
    const hints = typeof advice === 'string' ? [advice] : [];
    throw new UsageError(
      message.replace(/^error: /, ''),
      ...hints,
      ...this.#shortHelp(),
      this.#more,
    );
  }

  /** Rethrows a command's own `UsageError` with the usage line, and other errors unchanged. */
  throwWithUsage(error: unknown): never {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(error.message, ...error.hints, this.#usageLine, this.#more);
  }

  get #usageLine(): string {
    return `Usage: ${this.fullName} ${this.usage()}`.trimEnd();
  }

  get #more(): string {
    return `("${this.fullName} --help" says more)`;
  }

  /** Brief help for an error. Omits the global options, which would push the error off screen. */
  #shortHelp(): readonly string[] {
    if (this.examples.length === 0) return [];
    const rows = [
      ...this.commands.map((one) => [one.name(), one.summary()] as const),
      ...this.options.map((one) => [one.flags, one.description] as const),
    ];
    const width = Math.max(0, ...rows.map(([name]) => name.length));
    const lines = rows.map(([name, about]) => `  ${name.padEnd(width)}  ${about}`);
    return ['', this.#usageLine, ...lines, ...this.examples];
  }

  /** Replaces commander's parser: `parse([])` checks the values in `words`, and runs the action. */
  override parseOptions(): ParseOptionsResult {
    for (const { name, value } of this.words.options) {
      const owner = this.options.some(({ long }) => long === name) ? this : this.scope;
      owner.emit(`option:${name.slice(2)}`, value);
    }
    return { operands: [...this.words.args], unknown: [] };
  }

  override createCommand(name?: string): StrictCommand {
    return new StrictCommand(name);
  }

  override createOption(flags: string, description?: string): StrictOption {
    return new StrictOption(flags, description);
  }

  override createHelp(): Help {
    return Object.assign(super.createHelp(), {
      commandUsage: () => `${this.fullName} ${this.usage()}`.trim(),
      visibleGlobalOptions: () =>
        this.scope === this
          ? []
          : this.scope.options.filter(({ long = '' }) => !this.unused.has(long)),
    });
  }
}
