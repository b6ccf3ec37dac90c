/** What a broken client makes of a frame. */
import { FRAME_BYTES } from '../../../src/etcd/http2/frames.ts';
import type { Random } from '../simulator/random.ts';
import { frame, uint32 } from './client-frames.ts';

const EDGES = [0, 1, 2, 16_383, 16_384, 65_535, 2 ** 24, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1];

export function randomBytes(random: Random, length: number): Buffer {
  const pattern = Array.from({ length: Math.min(length, 61) }, () => random.between(0, 255));
  return Buffer.alloc(length, Buffer.from([...pattern, 0]));
}

/** The result is still a series of whole frames. */
export function damagedFrame(random: Random, sound: Buffer): Buffer {
  const [type, flags, id] = [sound.readUInt8(3), sound.readUInt8(4), sound.readUInt32BE(5)];
  const payload = Buffer.from(sound.subarray(9));
  const at = random.between(0, Math.max(0, payload.length - 1));
  const nearId = random.pick([0, 1, id + 1, id + 2, Math.max(0, id - 2), 2 ** 31 + id]) % 2 ** 32;
  const changed = (byte: number): Buffer =>
    frame(type, flags, id, payload.fill(byte, at, Math.min(at + 1, payload.length)));
  return random.pick([
    () => Buffer.of(),
    () => Buffer.concat([sound, sound]),
    () => frame(random.between(0, 10), flags, id, payload),
    () => frame(type, flags ^ (1 << random.between(0, 7)), id, payload),
    () => frame(type, flags, nearId, payload),
    () => frame(type, flags, id, payload.subarray(0, at)),
    () =>
      frame(
        type,
        flags,
        id,
        Buffer.concat([payload, randomBytes(random, 3)]).subarray(0, FRAME_BYTES),
      ),
    () =>
      frame(type, flags, id, Buffer.concat([payload.subarray(0, -4), uint32(random.pick(EDGES))])),
    () => changed(random.between(0, 255)),
    () => changed((payload[at] ?? 0) ^ (1 << random.between(0, 7))),
    () => Buffer.concat([strayFrame(random, nearId), sound]),
  ])();
}

/** This may also lose the boundaries of frames, or repeat one until it is a flood. */
export function damagedBytes(random: Random, sound: Buffer): Buffer {
  if (sound.length < 9 || random.chance(0.05)) return randomBytes(random, random.between(0, 40));
  if (random.chance(0.05))
    return sound.subarray(random.between(0, 9), random.between(0, sound.length));
  if (sound.length < 40 && random.chance(0.01)) return Buffer.alloc(12_000 * sound.length, sound);
  return damagedFrame(random, sound);
}

function strayFrame(random: Random, id: number): Buffer {
  const payload = randomBytes(random, random.pick([0, 1, 4, 5, 6, 8, 30]));
  return frame(random.between(0, 10), random.pick([0, 1, 4, 5, 8, 0x2d]), id, payload);
}
