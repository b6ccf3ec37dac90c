/** The acceptance suite: requirements for every kind of storage. */
import { describe } from 'vitest';
import { testDatabase } from './acceptance-database.ts';
import { testEpochs } from './acceptance-epochs.ts';
import { testFiles } from './acceptance-files.ts';
import { testAcceptorLog } from './acceptance-log.ts';
import { testSnapshot } from './acceptance-snapshot.ts';
import { testTrimming } from './acceptance-trim.ts';
import { testStateStore } from './acceptance-state.ts';
import type { Disk } from './disks.ts';

export function testStorage(name: string, makeDisk: () => Disk): void {
  describe(`storage on ${name}`, () => {
    testDatabase(makeDisk);
    testFiles(makeDisk);
    testAcceptorLog(makeDisk);
    testEpochs(makeDisk);
    testTrimming(makeDisk);
    testStateStore(makeDisk);
    testSnapshot(makeDisk);
  });
}
