/** A shell that ends a program and its descendants if `synod` cannot: it is killed, or paused. */
import { type ChildProcess, spawn } from 'node:child_process';

/**
 * Its arguments are the descendants' tag and the grace period in seconds. It starts before the
 * program; if it never learns the pid or process group, the tag alone finds the program. The end of
 * its input means that `synod` has died.
 */
const SCRIPT = `mark=$1 target= timer=
end() { kill -s $1 -- $target $(grep -ls "$mark" /proc/[0-9]*/environ | cut -d/ -f3); }
cancel() { [ -z "$timer" ] || { kill $timer; wait $timer; }; }
trap cancel EXIT
while read -r order value; do
  case $order in
    watch) target=$value ;;
    kill-after)
      cancel
      (trap 'kill $!; wait; exit' TERM; sleep $value & wait $! && end KILL) & timer=$! ;;
    *) exit ;;
  esac
done
end TERM; sleep "$2"; end KILL`;

/** A deadline that has moved by less than this is the same one. */
const SAME_MS = 5;

export class Watchdog {
  readonly #shell: ChildProcess;
  #killAtMs = -Infinity;

  constructor(mark: string, graceMs: number) {
    const args = ['-c', SCRIPT, 'synod-guard', mark, seconds(graceMs)];
    this.#shell = spawn('/bin/sh', args, { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
    // Ignore a missing shell: a container without one usually stops when `synod` exits anyway.
    this.#shell.on('error', () => undefined).stdin?.on('error', () => undefined);
  }

  /** `target` is a pid, or a negated process group. */
  watch(target: number): void {
    this.#order(`watch ${target}`);
  }

  /** Has everything killed after `ms`, unless a later call puts that off. */
  killAfter(ms: number): void {
    const killAtMs = performance.now() + ms;
    if (ms === 0 || killAtMs < this.#killAtMs + SAME_MS) return;
    this.#killAtMs = killAtMs;
    this.#order(`kill-after ${seconds(ms)}`);
  }

  /** Ends the watchdog, and leaves the program's descendants alone. */
  dismiss(): void {
    this.#order('leave');
    this.#shell.stdin?.end();
    this.#shell.unref();
  }

  #order(line: string): void {
    this.#shell.stdin?.write(`${line}\n`);
  }
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}
