/**
 * There is no limit to how late a lease may expire, because cluster time stops without a leader.
 * But when all faults are healed and no client renews anything, every lease must expire with its
 * keys, and every lock must become free.
 */
import { z } from 'zod';
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import { WrongResponse } from '../client.ts';
import type { WorkloadContext } from '../workload.ts';
import { jsonOf } from './responses.ts';

const AGAIN_MS = 50;

export interface Ends {
  /** The prefix of all keys that are attached to a lease, and of no others. */
  readonly prefix: string;
  readonly locks: readonly string[];
  /** Must cover the longest TTL, and clients that are gone but still wait for a lock. */
  readonly limitMs: number;
}

const pageSchema = z.looseObject({ items: z.array(z.string()) });

/** Throws if something is left at the limit, and names it. */
export async function untilAllEnds(context: WorkloadContext, ends: Ends): Promise<void> {
  let left: readonly string[] = ['unknown, because no list was answered'];
  const hasEnded = async (): Promise<true | undefined> => {
    left = await leftOf(context, ends);
    return left.length === 0 || undefined;
  };
  const { limitMs } = ends;
  try {
    await waitFor(hasEnded, { what: 'end of all leases', limitMs, everyMs: AGAIN_MS });
  } catch (cause) {
    const why = `still there ${limitMs} ms after the last renewal: ${left.join(', ')}`;
    throw new Error(why, { cause });
  }
}

async function leftOf(context: WorkloadContext, { locks, prefix }: Ends) {
  const held = await Promise.all(
    locks.map(async (name) => ((await isHeld(context, name)) ? [`lock ${name}`] : [])),
  );
  const keys = await someKeys(context, prefix);
  return [...held.flat(), ...keys.map((key) => `key ${key}`)];
}

async function isHeld(context: WorkloadContext, name: string): Promise<boolean> {
  const path = `/v1/locks/${encodeURIComponent(name)}`;
  const outcome = await ask(context, path);
  return outcome.type !== 'refused' || outcome.code !== 'lock_free';
}

async function someKeys(context: WorkloadContext, prefix: string): Promise<readonly string[]> {
  const path = `/v1/kv?prefix=${encodeURIComponent(prefix)}&keys&limit=3`;
  const outcome = await ask(context, path);
  if (outcome.type !== 'ok') throw new WrongResponse(`a list was not answered: ${outcome.type}`);
  return pageSchema.parse(jsonOf(outcome.body)).items;
}

function ask(context: WorkloadContext, path: string) {
  return context.random.pick(context.clients()).ask({ method: 'GET', path });
}
