/** The flag of Node that sets a process's wall clock ahead. */
export function clockAheadFlag(ms: number): string {
  const code = `const { now } = Date; Date.now = () => now() + ${ms};`;
  return `--import=data:text/javascript,${encodeURIComponent(code)}`;
}
