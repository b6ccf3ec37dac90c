/** Damaged, truncated or fragmented messages, and garbage at the peer ports. */
import type { Fault, FaultContext } from '../fault.ts';
import { type Badness, both, drawCorruption, inPieces, makeBad } from './bad-links.ts';
import { endedByItselfSince, countEnds } from './unexpected-ends.ts';
import { statusOfResponse, headOf, posted } from './peer-request.ts';
import { expectRefusals, refusalsOf } from './refusals.ts';
import { expectAlone } from './recovery.ts';
import type { Random } from '../../simulator/random.ts';
import { STREAM_PATH } from '../../../../src/transport/routes.ts';

/**
 * At least one of this many damaged messages arrives. The others are lost when their streams end.
 */
const MANY = 20;

export const DAMAGE: Fault = {
  name: 'damage',
  id: 'N10',
  title: 'Messages damaged, cut short, byte by byte; garbage to the peer ports',
  episode: damage,
};

async function damage(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const endCounts = countEnds(cluster.members());
  const badness = random.pick([
    drawCorruption(random),
    inPieces(),
    both(drawCorruption(random), inPieces()),
  ]);
  await counted(context, badness);
  expectAlone(
    context,
    'damaged messages end no process',
    endedByItselfSince(cluster.members(), endCounts),
  );
}

/** The replicas must count all of the garbage as refused, and some of the damaged messages. */
async function counted(context: FaultContext, badness: Badness): Promise<void> {
  const { cluster, links } = context;
  const damagedSoFar = (): number => links.counts()['damaged'] ?? 0;
  const replicas = cluster.members();
  const before = await refusalsOf(replicas);
  const damagedBefore = damagedSoFar();
  let thrown = 0;
  await makeBad(context, badness, async () => {
    thrown = await throwGarbage(context);
  });
  const least = thrown + (damagedSoFar() - damagedBefore >= MANY ? 1 : 0);
  const what = 'damaged messages and garbage are counted as refused';
  await expectRefusals(context, what, { replicas, before, least });
}

/** Returns how many of the requests were answered. */
async function throwGarbage(context: FaultContext): Promise<number> {
  const { cluster, random } = context;
  const replica = random.pick(cluster.members());
  context.once(`garbage to the peer port of replica ${replica.id}`, [replica.id]);
  let responses = 0;
  for (const { bytes, name, status } of drawGarbage(random)) {
    if (context.isOver()) break;
    const answered = await statusOfResponse(replica, bytes);
    if (answered !== undefined) responses += 1;
    const finding =
      answered === status
        ? undefined
        : `replica ${replica.id}, ${name}: status ${answered} instead of ${status}`;
    expectAlone(context, 'garbage at the peer port is refused with the right status', finding);
  }
  return responses;
}

interface Garbage {
  readonly name: string;
  readonly bytes: Buffer;
  readonly status: number;
}

const FEW_BYTES = 512;
const LONG_LINE_BYTES = 70_000;
const LONG_HEADER_CHARS = 10_000;
const MAC_CHARS = 64;
const HIGHEST_BYTE = 255;

/**
 * Invalid requests for a peer port, and the status that each must get
 * (docs/internals/wire-format.md).
 */
function drawGarbage(random: Random): readonly Garbage[] {
  const draw = (): number => random.between(0, HIGHEST_BYTE);
  const noise = Buffer.from(Array.from({ length: FEW_BYTES }, draw));
  const line = Buffer.concat([noise, Buffer.from('\n')]);
  const frame = Buffer.from(`{"mac":"${'0'.repeat(MAC_CHARS)}","frame":{"version":5}}\n`);
  const headers = `Padding: ${'a'.repeat(LONG_HEADER_CHARS)}\r\n`;
  return [
    { name: 'noise', bytes: noise, status: 400 },
    { name: 'a line of noise', bytes: onStream(line), status: 400 },
    { name: 'a frame with a wrong signature', bytes: onStream(frame), status: 401 },
    { name: 'a long line', bytes: onStream(Buffer.alloc(LONG_LINE_BYTES, 'a')), status: 413 },
    { name: 'long headers', bytes: headOf({ path: STREAM_PATH, headers }), status: 431 },
    { name: 'no such path', bytes: headOf({ path: '/v1/kv/key' }), status: 404 },
    { name: 'another method', bytes: headOf({ path: STREAM_PATH, method: 'GET' }), status: 405 },
  ];
}

function onStream(body: Buffer): Buffer {
  return posted(STREAM_PATH, body);
}
