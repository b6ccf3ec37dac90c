/**
 * Reads the logs of old Jepsen tests of a single register, as in Porcupine's test data:
 * `INFO  jepsen.util - PROCESS  :TYPE  :F  VALUE`. Other lines are ignored.
 *
 * The value of an `:invoke` or `:ok` is a number, `nil` (read) or a pair `[1 2]` (cas). The value
 * of a `:fail` or `:info` is a reason such as `:timed-out`. A failed cas may repeat its pair
 * instead, which means that the register had another value than expected.
 */
import { type EventType, type HistoryEvent, withLostEndings } from '../history.ts';

const LINE =
  /^INFO\s+jepsen\.util\s+-\s+(\d+)\s+:(invoke|ok|fail|info)\s+:(read|write|cas)(?:\s+(.*))?$/;
const PAIR = /^\[\s*(-?\d+)[\s,]+(-?\d+)\s*\]$/;

/** Throws with the line number if a value cannot be read. */
export function parseJepsenLog(text: string): readonly HistoryEvent[] {
  const events: HistoryEvent[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const event = eventOf(line.trimEnd(), index + 1);
    if (event !== undefined) events.push(event);
  }
  return withLostEndings(events);
}

function eventOf(text: string, line: number): HistoryEvent | undefined {
  const [, process, kind, f, rest = ''] = LINE.exec(text) ?? [];
  if (kind === undefined || f === undefined) return undefined;
  const type = typeOf(kind);
  const event = { process: Number(process), type, f, key: 'register', time: line, line };
  if (!Number.isSafeInteger(event.process)) throw new Error(`line ${line}: process ${process}`);
  const value = valueOf(f, rest);
  if (type === 'fail' || type === 'info') {
    const isMismatch = f === 'cas' && value !== undefined;
    return isMismatch ? { ...event, value } : { ...event, value: null, error: rest };
  }
  if (value === undefined) throw new Error(`line ${line}: no value of a ${f}: ${rest}`);
  return { ...event, value };
}

function typeOf(type: string): EventType {
  return type === 'invoke' || type === 'ok' || type === 'fail' ? type : 'info';
}

function valueOf(f: string, text: string): unknown {
  if (f === 'read' && text === 'nil') return null;
  if (f !== 'cas') return /^-?\d+$/.test(text) ? numberOf(text) : undefined;
  const [, from, to] = PAIR.exec(text) ?? [];
  return from === undefined || to === undefined ? undefined : [numberOf(from), numberOf(to)];
}

/** Numbers that are too large to be exact are kept as text. */
function numberOf(text: string): number | string {
  const number = Number(text);
  return Number.isSafeInteger(number) ? number : BigInt(text).toString();
}
