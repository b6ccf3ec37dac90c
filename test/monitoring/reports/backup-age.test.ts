import { expect, test } from 'vitest';
import { BackupAge } from '../../../src/monitoring/reports/backup-age.ts';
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

function destinations() {
  const world = new CalmWorld(1).start();
  const tell = (event: 'expected' | 'good' | 'retired', name: string, hours = 0, every = 1) => {
    const times = { wallMs: Date.now() - hours * HOUR_MS, everyMs: every * HOUR_MS };
    const sent = world.write(1, { type: 'recordBackup', ...times, destination: { name, event } });
    world.answered(sent);
    return sent.answer;
  };
  const alarms = () => {
    const age = new BackupAge(world.host(1));
    void age.status;
    world.runMs(100);
    const metric = age.metrics['synod_backup_overdue']?.read()[0]?.[1] ?? 0;
    expect(metric).toBe(Math.sign(age.warnings.length));
    return age.warnings.map(({ code, values }) => [code, values['destination']]);
  };
  return { alarms, tell, world };
}

test('no other backup hides a dead destination, nor does a restart', () => {
  const { alarms, tell, world } = destinations();
  tell('good', 'far', 72);
  tell('expected', 'far');
  tell('good', 'near');
  world.answered(world.write(1, { type: 'recordBackup', wallMs: Date.now(), everyMs: 30_000 }));
  world.runMs(1_000);
  world.replica(1).crash();
  world.start().untilReady([1]);
  expect(alarms()).toEqual([['destination_overdue', 'far']]);
  tell('good', 'far');
  expect(alarms()).toEqual([]);
});

test('a daily backup that never worked is overdue after an hour', () => {
  const { alarms, tell } = destinations();
  tell('expected', 'young', 1, 24);
  tell('expected', 'wrong', 2, 24);
  tell('expected', 'wrong', 0, 24);
  expect(alarms()).toEqual([['destination_failing', 'wrong']]);
});

test('retiring the only destination clears every alarm', () => {
  const { alarms, tell } = destinations();
  tell('good', 'far', 72);
  expect(alarms()).toEqual([['destination_overdue', 'far']]);
  tell('retired', 'far');
  expect(alarms()).toEqual([]);
  expect(tell('retired', 'far')).toMatchObject({ answer: { type: 'destinationAbsent' } });
});

test('destinations are limited in number', () => {
  const { tell } = destinations();
  for (let count = 0; count < 64; count += 1) tell('expected', `${count}`.padEnd(256));
  expect(tell('good', 'more')).toMatchObject({ answer: { type: 'tooManyDestinations' } });
  expect(tell('good', '7'.padEnd(256))).toMatchObject({ answer: { type: 'hasRevision' } });
});
