/**
 * Detects flags that npm consumed because `--` was missing. npm turns them into environment
 * variables, so `npm start --admin-token-file=F` would start a replica without access control.
 */

/** An error message if npm consumed one of these flags instead of passing it to the script. */
export function flagKeptByNpm(
  env: Readonly<Record<string, string | undefined>>,
  script: string,
  flags: readonly string[],
): string | undefined {
  if (env['npm_lifecycle_event'] !== script) return undefined;
  const kept = flags.find((flag) => `npm_config_${flag.slice(2).replaceAll('-', '_')}` in env);
  return kept && `${kept}: npm consumed this flag; run: npm run ${script} -- ${kept}`;
}
