/** Serves `etcdctl snapshot save`: streams a Synod backup with the trailer that etcdctl expects. */
import { streamBackup } from '../../api/backup-stream.ts';
import { mayWriteCluster } from '../../kv/access/rules.ts';
import { EtcdTrailer } from '../../storage/state/etcd-trailer.ts';
import { FAILURES, notDone, ofServer } from '../failures.ts';
import type { CallOf } from '../handlers.ts';

/** Maximum blob per message. A backup chunk can exceed gRPC clients' default limit of 4 MiB. */
const BLOB_BYTES = 1024 * 1024;
const TOO_MANY = ofServer('resourceExhausted', 'too many backups are being read: try again later');

export function snapshot(call: CallOf<'Snapshot'>): void {
  const { api, limits, replica } = call.port;
  const trailer = new EtcdTrailer();
  const isBegun = streamBackup(
    { capacity: api.capacity, limits, replica },
    {
      // The token may have been revoked while this replica caught up.
      accepts: () => !call.isOver && call.allows(mayWriteCluster),
      refuse: (reason) => call.fail(notDone(reason)),
      begin(_backup, stop) {
        call.record([], {});
        call.onEnd(stop);
      },
      write(piece, next) {
        trailer.add(piece);
        // The backup's size is unknown, so `remaining_bytes: 1` just means that more data follows.
        for (let at = 0; at < piece.length; at += BLOB_BYTES) {
          call.send({ remaining_bytes: 1, blob: piece.subarray(at, at + BLOB_BYTES) });
        }
        call.whenRoom(() => setImmediate(next));
      },
      end(error) {
        if (error === undefined) call.send({ blob: trailer.bytes() });
        call.end(error && FAILURES.unreadable);
      },
    },
  );
  if (isBegun) return;
  call.port.api.onLimit('backups');
  call.fail(TOO_MANY);
}
