/** Memory for pages, outside V8's heap. It grows slab by slab, so that nothing is ever copied. */
import { assert } from '../../../runtime/assert.ts';
import { PAGE_BYTES } from './cells.ts';
import { EntryCodec } from './entry-codec.ts';
import { Page } from './page.ts';

/** The first slabs are small, because a simulation has thousands of small indexes. */
const MIN_SLAB_BYTES = 2 * PAGE_BYTES;
const MAX_SLAB_BYTES = 1024 * PAGE_BYTES;

export class PagePool {
  readonly #free: Page[] = [];
  #allocatedBytes = 0;

  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  get usedBytes(): number {
    return this.#allocatedBytes - this.#free.length * PAGE_BYTES;
  }

  /** Allocates an empty leaf. Its entry counts are stale until `summarize` is called. */
  take(): Page {
    if (this.#free.length === 0) this.#grow();
    const page = this.#free.pop();
    assert(page?.isFree === true, 'the pool has only free pages');
    page.isFree = false;
    page.setCells([]);
    return page;
  }

  release(page: Page): void {
    assert(!page.isFree, 'an index page is released once');
    page.isFree = true;
    page.parent = undefined;
    page.children = undefined;
    this.#free.push(page);
  }

  #grow(): void {
    const length = Math.min(Math.max(this.#allocatedBytes, MIN_SLAB_BYTES), MAX_SLAB_BYTES);
    const memory = new ArrayBuffer(length);
    const view = new DataView(memory);
    const slab = { bytes: Buffer.from(memory), view, codec: new EntryCodec(view) };
    for (let base = length - PAGE_BYTES; base >= 0; base -= PAGE_BYTES) {
      this.#free.push(new Page(slab, base));
    }
    this.#allocatedBytes += length;
  }
}
