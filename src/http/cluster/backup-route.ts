/**
 * `GET /v1/snapshot`: streams a backup as fast as the client reads it, with a checksum in the
 * trailer. If the backup fails, the connection is cut off instead of ended, so that a client that
 * sees the end of the stream has a complete backup.
 */
import { createHash } from 'node:crypto';
import type { Backup } from '../../host/api.ts';
import type { HttpExchange } from '../exchange.ts';
import { notDone } from '../response/outcome.ts';
import { Problem } from '../problem.ts';
import { NOT_DONE, OF_ANY, OF_NO_BODY, type RouteSpec } from '../route-spec.ts';
import { expectNoInput } from '../request/body.ts';

export const BACKUP = {
  id: 'backup',
  tag: 'Server',
  summary: 'Download a backup',
  about:
    'Everything that was acknowledged before the request, with a checksum in the trailer ' +
    '`Repr-Digest`. If the backup fails, the connection is cut off: a response that ends ' +
    'normally is complete.',
  access: 'writeCluster',
  query: {},
  headers: [],
  responses: {
    200: {
      about: 'The backup.',
      headers: ['Content-Disposition', 'Trailer'],
      content: {
        'application/vnd.synod.backup': { type: 'bytes', about: 'A file for `synod restore`.' },
      },
    },
  },
  problems: [...OF_ANY, ...OF_NO_BODY, ...NOT_DONE],
  example: {},
} as const satisfies RouteSpec;

const TYPE = 'application/vnd.synod.backup';

export function serveBackup(exchange: HttpExchange): void {
  const { context } = exchange;
  expectNoInput(exchange);
  if (context.backups >= context.limits.backups) {
    throw new Problem(
      'overloaded',
      `${context.limits.backups} backups are already being read, the limit (\`backups\`): ` +
        'try again later',
    );
  }
  context.backups += 1;
  context.replica.backup({ deadlineMs: context.limits.requestMs }, (outcome) => {
    if (outcome.type === 'backup') return stream(exchange, outcome.backup);
    context.backups -= 1;
    exchange.refuse(notDone(outcome.reason));
  });
}

function stream(exchange: HttpExchange, backup: Backup): void {
  const { context, response } = exchange;
  const hash = createHash('sha256');
  const name = `synod-${backup.clusterId.slice(0, 8)}-slot-${backup.slot}.backup`;
  let isReading = false;
  let isOver = false;
  const end = (): void => {
    if (isOver) return;
    isOver = true;
    context.backups -= 1;
    exchange.endStream();
    // A read in progress still needs the backup.
    if (!isReading) backup.close();
  };
  const next = (): void => {
    isReading = true;
    backup.next((error, piece) => {
      isReading = false;
      if (isOver) return backup.close();
      if (error !== undefined) {
        context.logger?.error({ err: error }, 'a backup could not be read');
        response.destroy();
      } else if (piece === undefined) {
        response.addTrailers([['Repr-Digest', `sha-256=:${hash.digest('base64')}:`]]);
        response.end();
      } else {
        hash.update(piece);
        if (response.write(piece)) setImmediate(next);
        else response.once('drain', next);
      }
    });
  };
  // The client may have left while the backup was being prepared.
  if (response.destroyed) return end();
  response.once('close', end);
  exchange.beginStream(context.replica.store.revision, [
    'Content-Type',
    TYPE,
    'Content-Disposition',
    `attachment; filename="${name}"`,
    'Trailer',
    'Repr-Digest',
  ]);
  next();
}
