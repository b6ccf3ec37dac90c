/**
 * The WebAssembly of the package xxhash-wasm. The package's own wrapper can only be loaded with
 * `await`. A bundle has the bytes in place of this file (scripts/bundle.mjs).
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';

export function xxh64Code(): Uint8Array {
  const wrapper = createRequire(import.meta.url).resolve('xxhash-wasm');
  return readFileSync(path.join(wrapper, '..', '..', 'workerd', 'xxhash.wasm'));
}
