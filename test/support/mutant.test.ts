import { existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import * as rules from '../../src/paxos/acceptor-conditions.ts';
import { importMutant, type Mutation } from './mutant.ts';
import { ACCEPTS_ALL } from './mutations.ts';

const FILE = 'paxos/acceptor-conditions.ts';
const LOW = { round: 1, leader: 1 };
const HIGH = { round: 2, leader: 1 };

function mutant(mutation: Omit<Mutation, 'file'>): Promise<typeof rules> {
  return importMutant([{ file: FILE, ...mutation }], [FILE]);
}

const without = (find: string) => mutant({ find, replace: '' });

describe('a mutant', () => {
  it('differs from the source only in the replaced text', async () => {
    const broken = await mutant(ACCEPTS_ALL);
    expect(rules.mayAccept(HIGH, LOW)).toBe(false);
    expect(broken.mayAccept(HIGH, LOW)).toBe(true);
    expect(broken.mayPromise(HIGH, LOW)).toBe(false);
  });

  it('is refused unless the text occurs exactly once', async () => {
    await expect(without('no such text')).rejects.toThrow('has 0 occurrences');
    await expect(without('export')).rejects.toThrow(/has [1-9]\d* occurrences/);
  });

  it('leaves no files behind after it was loaded', async () => {
    const parent = resolve(import.meta.dirname, '../../runs/mutants');
    const { find } = ACCEPTS_ALL;
    const before = existsSync(parent) ? new Set(readdirSync(parent)) : new Set();
    const broken = await mutant({
      find,
      replace: `export const directory = import.meta.url;\n${find}`,
    });
    const url = String(Reflect.get(broken, 'directory'));
    const name = url.split('/mutants/')[1]?.split('/')[0] ?? '';
    expect(before.has(name)).toBe(false);
    expect(existsSync(join(parent, name))).toBe(false);
  });
});
