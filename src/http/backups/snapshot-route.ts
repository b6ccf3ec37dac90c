/**
 * `GET /v1/snapshot`: streams a backup as fast as the client reads it, with a checksum in the
 * trailer. If the backup fails, the connection is cut off instead of ended, so that a client that
 * sees the end of the stream has a complete backup.
 */
import { createHash } from 'node:crypto';
import { type BackupSink, streamBackup } from '../../api/backup-stream.ts';
import type { HttpExchange } from '../exchange.ts';
import { notDone } from '../response/outcome.ts';
import { Problem } from '../problem.ts';
import { NOT_DONE, COMMON_PROBLEMS, NO_BODY_PROBLEMS, type RouteSpec } from '../route-spec.ts';
import { expectNoInput } from '../request/body.ts';

export const BACKUP = {
  id: 'backup',
  tag: 'Server',
  summary: 'Download a backup',
  description:
    'Everything that was acknowledged before the request, with a checksum in the trailer ' +
    '`Repr-Digest`. If the backup fails, the connection is cut off: a response that ends ' +
    'normally is complete.',
  access: 'writeCluster',
  query: {},
  headers: [],
  responses: {
    200: {
      description: 'The backup.',
      headers: ['Content-Disposition', 'Trailer'],
      content: {
        'application/vnd.synod.backup': {
          type: 'bytes',
          description: 'A file for `synod restore`.',
        },
      },
    },
  },
  problems: [...COMMON_PROBLEMS, ...NO_BODY_PROBLEMS, ...NOT_DONE],
  example: {},
} as const satisfies RouteSpec;

const TYPE = 'application/vnd.synod.backup';
/**
 * Multiplies the idle timeout for backup downloads. A client that forwards the backup to S3 stops
 * reading while it uploads each part, which can take minutes.
 */
const PAUSE_FACTOR = 20;

export function serveBackup(exchange: HttpExchange): void {
  const { context } = exchange;
  expectNoInput(exchange);
  if (streamBackup(context, sinkOf(exchange))) return;
  context.onLimit('backups');
  throw new Problem(
    'overloaded',
    `${context.limits.backups} backups are already being read, the limit (\`backups\`): ` +
      'try again later',
  );
}

function sinkOf(exchange: HttpExchange): BackupSink {
  const { context, response } = exchange;
  const hash = createHash('sha256');
  return {
    accepts() {
      if (response.destroyed) exchange.endStream();
      return !response.destroyed;
    },
    refuse: (reason) => exchange.refuse(notDone(reason)),
    begin({ clusterId, slot }, stop) {
      response.setTimeout(PAUSE_FACTOR * context.limits.idleSocketMs);
      response.once('close', () => {
        stop();
        exchange.endStream();
      });
      exchange.beginStream(context.replica.revision, [
        'Content-Type',
        TYPE,
        'Content-Disposition',
        `attachment; filename="synod-${clusterId.slice(0, 8)}-slot-${slot}.backup"`,
        'Trailer',
        'Repr-Digest',
      ]);
    },
    write(piece, next) {
      hash.update(piece);
      if (exchange.write(piece)) setImmediate(next);
      else response.once('drain', next);
    },
    end(error) {
      if (error === undefined) {
        response.addTrailers([['Repr-Digest', `sha-256=:${hash.digest('base64')}:`]]);
        response.end();
      } else {
        context.logger?.error({ err: error }, 'a backup could not be read');
        response.destroy();
      }
    },
  };
}
