/** Collects the differences between the import source and Synod, before anything is written. */
import { isUtf8 } from 'node:buffer';
import type { Key } from '../../../kv/key.ts';
import { printable } from '../../../process/terminal-text.ts';
import { bytesOf } from './change-writer.ts';
import type { Change, Finding } from './differences.ts';

const NAMED_KEYS = 20;
const NAME_BYTES = 100;
const HELD_BYTES = 32 * 1024 * 1024;
/** Estimated memory overhead per change, on top of its key and value. */
const CHANGE_BYTES = 300;

type Kind = Finding['type'];

export class Survey {
  readonly counts: Record<Kind, number> = {
    put: 0,
    delete: 0,
    unchanged: 0,
    own: 0,
    hidden: 0,
    conflict: 0,
    tooLarge: 0,
  };
  readonly #named = new Map<Kind, string[]>();
  #changes: Change[] | undefined = [];
  #bytes = 0;

  /** The buffered changes; `undefined` if there were too many, so a second pass must find them. */
  get changes(): readonly Change[] | undefined {
    return this.#changes;
  }

  add(finding: Finding): void {
    const { key, type } = finding;
    this.counts[type] += 1;
    if (this.counts[type] <= NAMED_KEYS) {
      const name = type === 'tooLarge' ? `${keyText(key)}: ${finding.why}` : keyText(key);
      this.#named.set(type, [...(this.#named.get(type) ?? []), name]);
    }
    if (type !== 'put' && type !== 'delete') return;
    this.#bytes += bytesOf(finding) + CHANGE_BYTES;
    if (this.#bytes > HELD_BYTES) this.#changes = undefined;
    // Copy the value: as a slice of its page, it would keep the whole page in memory.
    this.#changes?.push(
      type === 'put' ? { ...finding, value: Buffer.from(finding.value) } : finding,
    );
  }

  /** Lists the first few keys in one category, such as conflicts, one per line. */
  named(kind: Kind): readonly string[] {
    const rest = this.counts[kind] - NAMED_KEYS;
    return [...(this.#named.get(kind) ?? []), ...(rest > 0 ? [`and ${rest} more`] : [])];
  }
}

function keyText(key: Key): string {
  const start = Buffer.from(key.slice(0, NAME_BYTES), 'latin1');
  const text = isUtf8(start)
    ? printable(start.toString())
    : start.toString('latin1').replaceAll(/[^ -~]/g, (byte) => `\\x${hexOf(byte)}`);
  return `"${text}${key.length > NAME_BYTES ? '...' : ''}"`;
}

function hexOf(byte: string): string {
  return Buffer.from(byte, 'latin1').toString('hex');
}
