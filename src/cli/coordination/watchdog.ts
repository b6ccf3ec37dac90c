/** A shell that ends a program and its descendants if `synod` cannot: it is killed, or paused. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

/**
 * Its arguments are the descendants' tag, the grace period in seconds, and whether descriptor 3 is
 * a ticket. It starts before the program; if it never learns the pid or process group, the tag alone
 * finds the program. The end of its input means that `synod` has died.
 *
 * A cancelled `sleep` gets SIGKILL: just after the fork it would lose a SIGTERM, and the watchdog
 * would wait for it instead of reading its next order.
 */
const SCRIPT = `mark=$1 grace=$2 ticket=$3 target= timers=
others() {
  for pid in $(grep -ls "$mark" /proc/[0-9]*/environ | cut -d/ -f3); do
    read -r stat < /proc/$pid/stat || continue
    set -- \${stat##*) }
    [ "$pid" = "$target" ] || [ "-$3" = "$target" ] || echo $pid
  done
}
end() { all="$target $(others)"; for signal; do kill -s $signal -- $all; done; }
stop() { if [ -z "$ticket" ] || read -r line <&3; then end TERM CONT; fi; }
after() {
  earlier=$!
  (
    trap '[ "$!" = "$earlier" ] || kill -s KILL $!; wait; exit' TERM
    sleep $1 & wait $! && $2
  ) & timers="$timers $!"
}
cancel() { [ -z "$timers" ] || { kill $timers; wait $timers; }; timers=; }
trap cancel EXIT
while read -r order first second; do
  case $order in
    watch) target=$first ;;
    limit) cancel; [ -z "$ticket" ] || after $first stop; after $second 'end KILL' ;;
    *) exit ;;
  esac
done
stop; sleep $grace; end KILL`;

export class Watchdog {
  readonly #shell: ChildProcess;
  #ticket: number | undefined;
  #mayStop = true;

  constructor(mark: string, graceMs: number) {
    const ticket = (this.#ticket = graceMs === 0 ? undefined : openTicket(mark));
    const args = [mark, seconds(graceMs), ticket === undefined ? '' : 'ticket'];
    this.#shell = spawn('/bin/sh', ['-c', SCRIPT, 'synod-guard', ...args], {
      stdio: ['pipe', 'ignore', 'ignore', ticket ?? 'ignore'],
      detached: true,
    });
    // Ignore a missing shell: a container without one usually stops when `synod` exits anyway.
    this.#shell.on('error', () => undefined).stdin?.on('error', () => undefined);
  }

  /** `target` is a pid, or a negated process group. */
  watch(target: number): void {
    this.#order(`watch ${target}`);
  }

  /** Has everything get SIGTERM and SIGKILL after these times, unless a later call puts that off. */
  limit(stopMs: number, killMs: number): void {
    this.#order(`limit ${seconds(Math.max(0, stopMs))} ${seconds(killMs)}`);
  }

  /** Whether `synod` may send SIGTERM. If so, the watchdog never will; if not, it already has. */
  claimStop(): boolean {
    if (this.#ticket !== undefined) this.#mayStop = readSync(this.#ticket, Buffer.alloc(1)) === 1;
    this.#closeTicket();
    return this.#mayStop;
  }

  /** Ends the watchdog, and leaves the program's descendants alone. */
  dismiss(): void {
    this.#order('leave');
    this.#shell.stdin?.end();
    this.#shell.unref();
    this.#closeTicket();
  }

  #closeTicket(): void {
    if (this.#ticket !== undefined) closeSync(this.#ticket);
    this.#ticket = undefined;
  }

  #order(line: string): void {
    this.#shell.stdin?.write(`${line}\n`);
  }
}

/**
 * Opens a nameless file of one byte. `synod` and the watchdog share its offset, so only one of them
 * can read that byte, and that one sends SIGTERM. Without a folder for the file, the watchdog sends
 * SIGTERM only when `synod` has died.
 */
function openTicket(mark: string): number | undefined {
  const file = path.join(tmpdir(), `synod-${mark}`);
  try {
    writeFileSync(file, '\n', { flag: 'wx', mode: 0o600 });
    const ticket = openSync(file, 'r');
    unlinkSync(file);
    return ticket;
  } catch {
    return undefined;
  }
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}
