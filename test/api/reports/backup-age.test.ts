import { expect, test } from 'vitest';
import { BackupAge } from '../../../src/api/reports/backup-age.ts';
import { notice } from '../../../src/notices/notice.ts';
import { CalmWorld } from '../../replica/calm-world.ts';

const HOUR_MS = 3_600_000;

function reportOn(wallMs: number, everyMs: number) {
  const world = new CalmWorld(1).start();
  world.answered(world.write(1, { type: 'recordBackup', wallMs, everyMs }));
  const { metrics, status, warnings } = new BackupAge(world.host(1));
  const [[, metric] = []] = metrics['synod_backup_overdue']?.read() ?? [];
  return { metric, overdue: status?.overdue, warnings };
}

test('the first backup of a restored cluster is overdue', () => {
  expect(reportOn(0, 0)).toEqual({
    metric: 1,
    warnings: [notice('backup_missing')],
  });
});

test.each([0, 24 * HOUR_MS])('a backup from the future is overdue (every %i ms)', (everyMs) => {
  expect(reportOn(Date.now() + HOUR_MS, everyMs)).toEqual({
    metric: 1,
    overdue: true,
    warnings: [expect.objectContaining({ code: 'backup_in_future' })],
  });
});

test('clocks may differ by a minute', () => {
  const wallMs = Date.now() + 60_000;
  expect(reportOn(wallMs, HOUR_MS)).toEqual({ metric: 0, overdue: false, warnings: [] });
  expect(reportOn(wallMs, 0)).toEqual({ metric: undefined, overdue: false, warnings: [] });
});
