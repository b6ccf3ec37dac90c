/**
 * `GET /v1/backup/log`: returns chosen log slots as a file for a backup archive. The replica does
 * not retain slots for the caller, so a slow or dead archiver cannot block log trimming.
 */
import { readBackupLog } from '../../api/backup-log.ts';
import type { HttpExchange } from '../exchange.ts';
import { readLog } from '../log/routes.ts';
import { expectNoBody } from '../request/body.ts';
import { readWithLeaderClock } from '../request/consistency.ts';
import { MAX_WHOLE, parseQuery } from '../request/query.ts';
import { notDone } from '../response/outcome.ts';
import { COMMON_PROBLEMS, NO_BODY_PROBLEMS, NOT_DONE, type RouteSpec } from '../route-spec.ts';

const TYPE = 'application/vnd.synod.log';

export const BACKUP_LOG = {
  id: 'backupLog',
  tag: 'Server',
  summary: 'Download the log after a backup',
  description:
    'The chosen slots from `from` on, up to everything that was acknowledged before the request, ' +
    'or to about `listBytes`. `synod backup --follow` stores them in an archive.',
  access: 'writeCluster',
  query: {
    from: {
      type: 'whole',
      min: 1,
      max: MAX_WHOLE,
      description: 'The first slot. Without it, the file only says which slot is the newest.',
    },
  },
  headers: [],
  responses: {
    200: {
      description: 'The slots.',
      content: { [TYPE]: { type: 'bytes', description: 'A log file of an archive.' } },
    },
  },
  problems: [...COMMON_PROBLEMS, ...NO_BODY_PROBLEMS, ...NOT_DONE, 'compacted', 'internal'],
  example: { query: '?from=1' },
} as const satisfies RouteSpec;

export function serveBackupLog(exchange: HttpExchange): void {
  const { limits, replica } = exchange.context;
  const from = parseQuery(exchange, BACKUP_LOG.query).whole('from') ?? Infinity;
  expectNoBody(exchange);
  readWithLeaderClock(exchange, (clock, store) => {
    const { revision } = store;
    const request = { replica, store, clock, from, maxBytes: limits.listBytes };
    readBackupLog(
      { ...request, readLog: (range, done) => readLog(exchange, range, done) },
      (file) => {
        if (file === undefined) exchange.refuse(notDone('notReady'));
        else exchange.respond(200, revision, ['Content-Type', TYPE], file);
      },
    );
  });
}
