/**
 * Records what the faults of a run do, and the results of their own checks. Also reports faults
 * that never occurred, about which the run proves nothing.
 */
import type { Fault, FaultContext } from './fault.ts';
import type { RunClock } from './recorder.ts';
import type { Check, FaultMark, Finding } from './run-record.ts';

export interface JournalOptions {
  readonly clock: RunClock;
  readonly onMark: (mark: FaultMark) => void;
}

export type FaultReporter = Pick<FaultContext, 'begin' | 'once' | 'expect'>;

type Said = Omit<FaultMark, 'time' | 'type' | 'id'>;

export class Journal {
  readonly marks: FaultMark[] = [];
  readonly #options: JournalOptions;
  /** By fault and check. */
  readonly #expected = new Map<string, { held: number; readonly findings: Finding[] }>();
  readonly #open = new Map<number, FaultMark>();
  #ids = 0;

  constructor(options: JournalOptions) {
    this.#options = options;
  }

  /** Descriptions of the faults that are active now. */
  get now(): readonly string[] {
    return [...this.#open.values()].map(({ fault, text }) => `${fault} ${text}`);
  }

  /** The part of the context in which one fault reports. */
  reporterFor(fault: string): FaultReporter {
    return {
      begin: (text, replicas) => {
        const id = this.#mark('begin', ++this.#ids, { fault, text, replicas });
        return (endText = text, isVain = false) => {
          if (!this.#open.has(id)) return;
          this.#mark('end', id, { fault, text: endText, replicas, ...vain(isVain) });
        };
      },
      once: (text, replicas, isVain = false) => {
        this.#mark('once', ++this.#ids, { fault, text, replicas, ...vain(isVain) });
      },
      expect: (what, finding) => this.#expect(`${fault}: ${what}`, finding),
    };
  }

  /** One check for each kind of expectation. */
  checks(): readonly Check[] {
    return [...this.#expected].map(([name, { held, findings }]) => ({
      name,
      result: findings.length === 0 ? 'passed' : 'failed',
      text: `passed ${held} of ${held + findings.length} times`,
      findings,
    }));
  }

  /** Marks the end of faults that did not report it themselves. */
  endAll(): void {
    for (const [id, { fault, text, replicas }] of this.#open) {
      this.#mark('end', id, { fault, text, replicas });
    }
  }

  #mark(type: FaultMark['type'], id: number, said: Said): number {
    const mark: FaultMark = { time: this.#options.clock.nowUs(), type, id, ...said };
    if (type === 'begin') this.#open.set(id, mark);
    else this.#open.delete(id);
    this.marks.push(mark);
    this.#options.onMark(mark);
    return id;
  }

  #expect(name: string, finding: string | undefined): void {
    const known = this.#expected.get(name) ?? { held: 0, findings: [] };
    this.#expected.set(name, known);
    if (finding === undefined) known.held += 1;
    else known.findings.push({ text: finding, atUs: this.#options.clock.nowUs() });
  }
}

function vain(isVain: boolean): Pick<FaultMark, 'isVain'> {
  return isVain ? { isVain } : {};
}

const NEVER_OCCURRED = 'it never occurred';

/** One check for each fault without a mark, or with marks of vain attempts only. */
export function checkOccurrence(faults: readonly Fault[], marks: readonly FaultMark[]): Check[] {
  const vain = new Set(marks.filter(({ isVain }) => isVain).map(({ id }) => id));
  const occurred = new Set(marks.filter(({ id }) => !vain.has(id)).map(({ fault }) => fault));
  return faults
    .filter(({ name }) => !occurred.has(name))
    .map(({ name, title }) => ({
      name: `${name}: ${title}`,
      result: 'skipped',
      text: `${NEVER_OCCURRED}: there was no time or no occasion for it, or it had no effect`,
      findings: [],
    }));
}

/** Whether the text of a check says that a fault never occurred. */
export function saysNeverOccurred(text: string): boolean {
  return text.includes(NEVER_OCCURRED);
}
