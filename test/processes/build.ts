/** Builds once for all tests with real processes, which run the build as a user does. */
import { execFileSync } from 'node:child_process';

export function setup(): void {
  execFileSync('npm', ['run', '--silent', 'build', '--', '--if-needed'], { stdio: 'inherit' });
}
