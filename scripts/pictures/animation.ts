/** Films the living cluster of the course: a write, the leader's crash, and the election. */
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';
import { PNG } from 'pngjs';

type Palette = readonly (readonly number[])[];

/** The package has no types. This is the part that we use. */
const gifenc: {
  readonly quantize: (rgba: Uint8Array, colours: number) => Palette;
  readonly applyPalette: (rgba: Uint8Array, palette: Palette) => Uint8Array;
  readonly GIFEncoder: () => {
    writeFrame(pixels: Uint8Array, width: number, height: number, options: object): void;
    finish(): void;
    bytes(): Uint8Array;
  };
} = createRequire(import.meta.url)('gifenc');

const FRAME_MS = 100;
const FRAMES = 95;
const CRASH_AT_FRAME = 18;
const COLOURS = 31;
/** GIF: draw the next frame over this one. */
const KEEP_FRAME = 1;

export async function filmCluster(tab: Page, url: string): Promise<Uint8Array> {
  await tab.clock.install({ time: 0 });
  await tab.clock.pauseAt(1);
  await tab.goto(`${url}/ui/#/learn`);
  const figure = tab.locator('figure.live');
  while ((await figure.count()) === 0) await tab.clock.runFor(1);
  const clip = await figure.boundingBox();
  if (clip === null) throw new Error('the course shows no living cluster');
  const frames: PNG[] = [];
  for (let frame = 0; frame < FRAMES; frame += 1) {
    if (frame === CRASH_AT_FRAME) await figure.locator('button.dangerous').dispatchEvent('click');
    await tab.clock.runFor(FRAME_MS);
    frames.push(PNG.sync.read(await tab.screenshot({ clip, animations: 'disabled' })));
  }
  return gifOf(frames);
}

/** A pixel that has not changed is transparent, which keeps the file small. */
function gifOf(frames: readonly PNG[]): Uint8Array {
  const samples = Buffer.concat(frames.filter((_, at) => at % 8 === 0).map(({ data }) => data));
  const palette = gifenc.quantize(new Uint8Array(samples), COLOURS);
  const transparentIndex = palette.length;
  const encoder = gifenc.GIFEncoder();
  let before: Uint8Array | undefined;
  for (const { data, height, width } of frames) {
    const pixels = gifenc.applyPalette(new Uint8Array(data), palette);
    const changed = pixels.map((colour, at) =>
      colour === before?.[at] ? transparentIndex : colour,
    );
    encoder.writeFrame(changed, width, height, {
      ...(before === undefined && { palette: [...palette, [0, 0, 0]] }),
      delay: FRAME_MS,
      transparent: before !== undefined,
      transparentIndex,
      dispose: KEEP_FRAME,
    });
    before = pixels;
  }
  encoder.finish();
  return encoder.bytes();
}
