/**
 * `GET /v1/backup/log`: returns chosen log slots as a file for a backup archive. The replica does
 * not retain slots for the caller, so a slow or dead archiver cannot block log trimming.
 */
import { type Command, commandBytes, type Slot } from '../../paxos/command.ts';
import { wallMsOf } from '../../replica/applier.ts';
import { encodeLogFile } from '../../storage/log/log-file.ts';
import type { HttpExchange } from '../exchange.ts';
import { readLog } from '../log/routes.ts';
import { expectNoBody } from '../request/body.ts';
import { readLatest } from '../request/consistency.ts';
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
  const { replica } = exchange.context;
  const from = parseQuery(exchange, BACKUP_LOG.query).whole('from') ?? Infinity;
  expectNoBody(exchange);
  // Read linearizably, or a partitioned replica would wrongly report that there are no new writes.
  readLatest(exchange, () => {
    const { appliedUpTo, hash, revision, timeline } = replica.store;
    const { clusterId = '', level } = replica.status();
    // The file's timestamp must not precede its writes, even if the leader's clock runs ahead.
    const nowMs = Math.max(Date.now(), timeline?.wallMsOf(revision) ?? 0);
    const first = Math.min(from, appliedUpTo + 1);
    readCommands(exchange, first, appliedUpTo, (commands) => {
      const last = first + commands.length - 1;
      const end =
        last === appliedUpTo
          ? { wallMs: nowMs, state: { revision, hash } }
          : { wallMs: commands.map(wallMsOf).findLast((ms) => ms > 0) ?? nowMs };
      const file = encodeLogFile({ head: { clusterId, first, last, ...end }, commands }, level);
      exchange.respond(200, revision, ['Content-Type', TYPE], file);
    });
  });
}

/** Memory overhead per log slot. Counting it bounds the number of tiny commands in a response. */
const SLOT_BYTES = 256;

function readCommands(
  exchange: HttpExchange,
  first: Slot,
  to: Slot,
  done: (commands: readonly Command[]) => void,
): void {
  const commands: Command[] = [];
  let maxBytes = exchange.context.limits.listBytes;
  const readMore = (): void => {
    const from = first + commands.length;
    if (from > to || maxBytes <= 0) return done(commands);
    readLog(exchange, { from, to, maxBytes }, (entries) => {
      for (const { command, slot, state } of entries) {
        if (slot !== first + commands.length || state === 'accepted') break;
        commands.push(command);
        maxBytes -= SLOT_BYTES + commandBytes(command);
      }
      if (first + commands.length > from) readMore();
      else if (commands.length > 0) done(commands);
      else exchange.refuse(notDone('notReady'));
    });
  };
  readMore();
}
