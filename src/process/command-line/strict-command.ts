/** commander's commands and options, with what `word-reader.ts` needs to know beyond them. */
import { Command, type Help, Option } from 'commander';
import type { ConfigSources } from '../../config/setting-sources.ts';
import { UsageError } from '../exit-status.ts';

/** The words of a command line, sorted by their meaning. */
export interface Words {
  /** Each is one word: `--ttl=30s`. */
  readonly options: readonly string[];
  readonly args: readonly string[];
  /** What `lock`, `elect` or `watch` should run; otherwise empty. */
  readonly program: readonly string[];
  /** Of a command that takes settings; otherwise empty. Each is one word, like an option. */
  readonly settings: readonly string[];
}

export class StrictOption extends Option {
  isRepeatable = false;
  mayBeEmpty = false;

  /** It may be given several times. Its value is a list, unless it gets another parser. */
  repeatable(): this {
    this.isRepeatable = true;
    return this.argParser((value, earlier?: readonly string[]) => [...(earlier ?? []), value]);
  }

  /** For any other option, an empty value is a variable of the shell that was not set. */
  allowEmpty(): this {
    this.mayBeEmpty = true;
    return this;
  }
}

export class StrictCommand extends Command {
  declare readonly commands: readonly StrictCommand[];
  declare readonly options: readonly StrictOption[];
  declare parent: StrictCommand | null;

  /** What it was called with. */
  words: Words = { options: [], args: [], program: [], settings: [] };
  isStandalone = false;
  takesSettings = false;
  /** What to say to somebody who types one of these unknown words after this command. */
  readonly advice = new Map<string, string>();
  /** The lines that end its help. */
  examples: readonly string[] = [];
  /** Adds what only help and completion need, if that takes long to load. */
  loadDetails: (() => Promise<void>) | undefined;

  constructor(name?: string) {
    super(name);
    this.exitOverride();
  }

  /**
   * A program in its own right. It takes no options of the commands above it, and its subcommands
   * take its own.
   */
  standalone(): this {
    this.isStandalone = true;
    return this;
  }

  /** Options that it does not have are settings of a replica, which `src/config` checks. */
  withSettings(): this {
    this.takesSettings = true;
    return this;
  }

  /** The command whose options this one takes beside its own. */
  get scope(): StrictCommand {
    return this.isStandalone || this.parent === null ? this : this.parent.scope;
  }

  get allOptions(): readonly StrictOption[] {
    return this.scope === this ? this.options : [...this.options, ...this.scope.options];
  }

  /** Its name and those of the commands above it, without the first: `['leader', 'transfer']`. */
  get path(): readonly string[] {
    return this.parent === null ? [] : [...this.parent.path, this.name()];
  }

  /** As it is typed: `synod leader transfer`. */
  get fullName(): string {
    return this.parent === null ? this.name() : `${this.parent.fullName} ${this.name()}`;
  }

  /** The settings that it was called with, as `loadConfig` takes them. */
  get settingSources(): ConfigSources {
    const otherFlags = this.options.map(({ long = '' }) => long);
    return { argv: this.words.settings, env: process.env, otherFlags };
  }

  /** Refuses the first typed option that is unused. `when`: `with --list`. */
  refuseUnused(isUnused: (name: string) => boolean, when: string): void {
    const typed = this.words.options.map((word) => word.replace(/^--|=.*/gs, ''));
    const name = typed.find(isUnused);
    if (name !== undefined) this.error(`--${name} has no effect ${when}`);
  }

  /** commander reports every mistake here. Whoever runs the program prints it. */
  override error(message: string, advice?: string | object): never {
    const hints = typeof advice === 'string' ? [advice] : [];
    throw new UsageError(
      message.replace(/^error: /, ''),
      ...hints,
      ...this.#shortHelp(),
      this.#more,
    );
  }

  /** For a mistake that the command's own code has found. Other errors are thrown as they are. */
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

  /** Without the common options, which would push the error off the screen. */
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

  override createCommand(name?: string): StrictCommand {
    return new StrictCommand(name);
  }

  override createOption(flags: string, description?: string): StrictOption {
    return new StrictOption(flags, description);
  }

  override createHelp(): Help {
    return Object.assign(super.createHelp(), {
      commandUsage: () => `${this.fullName} ${this.usage()}`.trim(),
      visibleGlobalOptions: () => (this.scope === this ? [] : [...this.scope.options]),
    });
  }
}
