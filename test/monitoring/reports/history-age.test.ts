import { expect, test } from 'vitest';
import { historyWarnings } from '../../../src/monitoring/reports/history-age.ts';
import { History } from '../../../src/storage/engine/history.ts';

const HOUR_MS = 3_600_000;

/** Ten changes of 100 bytes, an hour apart. The last was made `idleHours` ago. */
function warningsAfter({ limits = {}, compactedRevision = 0, idleHours = 0 }, cause?: 'disk') {
  const spans = Array.from({ length: 10 }, (_, at) => {
    const times = { timeMs: at * HOUR_MS, wallMs: Date.now() - (9 - at + idleHours) * HOUR_MS };
    return { offset: at, length: 1, revision: at + 1, superseded: 100, ...times };
  });
  const usual = { historyMs: 8 * HOUR_MS, historyBytes: 1e6, historyRevisions: 1e6 };
  const timeline = new History({ ...usual, spanBytes: 1, recentSpans: 1, ...limits }, spans, 0);
  if (cause !== undefined) timeline.discardUpTo(9, cause);
  timeline.age({ revision: 10, flushedRevision: 10, timeMs: 9 * HOUR_MS, compactedRevision });
  const store = { timeline, compactedRevision, oldestRevision: timeline.oldestRevision };
  return historyWarnings({ store }).map(({ code, values }) => values['setting'] ?? code);
}

test('a history that is cut below half of historyMs names the limit', () => {
  expect(warningsAfter({ limits: { historyBytes: 300 } })).toEqual(['limits.historyBytes']);
  expect(warningsAfter({ limits: { historyRevisions: 3 } })).toEqual(['limits.historyRevisions']);
  expect(warningsAfter({}, 'disk')).toEqual(['history_lacks_disk']);
});

test('nothing warns of a small cut, one that was asked for, or one that is long past', () => {
  expect(warningsAfter({ limits: { historyBytes: 500 } })).toEqual([]);
  expect(warningsAfter({ compactedRevision: 9 })).toEqual([]);
  expect(warningsAfter({ limits: { historyBytes: 300 }, idleHours: 2 })).toEqual([]);
});
