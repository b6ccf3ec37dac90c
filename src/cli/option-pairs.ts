/** Checks for mutually exclusive command-line options. */
import { UsageError } from '../process/exit-status.ts';

/** Converts an option name to its flag: `dryRun` becomes `--dry-run`. */
export function flagOf(name: string): string {
  return `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** Throws if the option `name` is combined with any of `others`. */
export function refuseBeside<Options extends object>(
  options: Options,
  name: keyof Options & string,
  others: readonly (keyof Options & string)[],
): void {
  const other = others.find((one) => options[one] !== undefined);
  if (options[name] === undefined || other === undefined) return;
  throw new UsageError(
    `${flagOf(name)} has no effect with ${flagOf(other)}: leave out one of them`,
  );
}
