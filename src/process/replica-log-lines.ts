/** The log lines for the events of a replica. They contain no keys and no values. */
import { unreachable } from '../runtime/assert.ts';
import { formatBallot } from '../paxos/ballot.ts';
import { diskWarning } from '../replica/capacity/disk-pressure.ts';
import { memoryWarning, responseMemoryWarning } from '../replica/capacity/memory-pressure.ts';
import { SUSPECT_ADVICE } from '../notices/catalogue.ts';
import type { LogFields } from '../monitoring/logger.ts';
import type { ReplicaEvent } from '../replica/ports.ts';
import type { LinkChange } from '../transport/http-network.ts';

const CAPACITY_LOG_LEVELS = { ok: 'info', low: 'warn', full: 'error' } as const;

interface LogLine {
  readonly level: 'info' | 'warn' | 'error';
  readonly fields: LogFields;
  readonly text: string;
}

export function replicaLine(event: ReplicaEvent): LogLine {
  if ('role' in event) return roleLine(event);
  switch (event.type) {
    case 'alarm':
      return {
        level: 'warn',
        fields: { from: event.from },
        text: `alarm about replica ${event.from}: ${event.reason}`,
      };
    case 'epoch': {
      const { epoch, from, isRemoved } = event;
      const text = `epoch ${epoch} begins at slot ${from}`;
      const level = isRemoved ? 'warn' : 'info';
      const why = isRemoved
        ? '; this replica was removed and is no longer a member of its cluster'
        : '';
      return { level, fields: { epoch, from }, text: text + why };
    }
    case 'caughtUp':
      return {
        level: 'info',
        fields: { chosenUpTo: event.chosenUpTo },
        text: `caught up to slot ${event.chosenUpTo}`,
      };
    case 'genesis':
      return {
        level: 'info',
        fields: { clusterId: event.clusterId, members: event.members },
        text: 'became a member of the cluster',
      };
    case 'refused':
      return { level: 'warn', fields: {}, text: event.reason };
    case 'disk': {
      const text = diskWarning(event.level)?.text ?? 'the disk has enough free space again';
      return { level: CAPACITY_LOG_LEVELS[event.level], fields: { disk: event.level }, text };
    }
    case 'responseMemory': {
      const text =
        responseMemoryWarning(event.level)?.text ??
        'there is enough memory for stored responses again';
      return {
        level: CAPACITY_LOG_LEVELS[event.level],
        fields: { responseMemory: event.level },
        text,
      };
    }
    case 'memory': {
      const text = memoryWarning(event.level)?.text ?? 'there is enough memory for keys again';
      return { level: CAPACITY_LOG_LEVELS[event.level], fields: { memory: event.level }, text };
    }
    case 'diverged':
      return { level: 'error', fields: {}, text: event.reason };
    case 'suspect': {
      const text = `suspect, cannot vote: ${event.reason}; ${SUSPECT_ADVICE}`;
      return { level: 'error', fields: {}, text };
    }
    case 'letIn': {
      const { epoch } = event;
      const text = `rejoined in epoch ${epoch}; restarting with an empty log and state`;
      return { level: 'warn', fields: { epoch }, text };
    }
    case 'notLetIn':
      return { level: 'warn', fields: {}, text: `could not rejoin the cluster: ${event.reason}` };
    case 'cutDamaged': {
      const { slot } = event;
      const text =
        `the record of slot ${slot} in the log is damaged; cutting the log there, since the ` +
        'state contains it';
      return { level: 'warn', fields: { slot }, text };
    }
    case 'logHeld': {
      const { slot } = event;
      const text = `keeping the log above slot ${slot} for a peer that is fetching a snapshot`;
      return { level: 'info', fields: { slot }, text };
    }
    case 'historyCut': {
      const { cause, oldestRevision } = event;
      const text = `discarding the history below revision ${oldestRevision} early, because the ${cause} is filling up; older reads and watches fail as compacted`;
      return { level: 'warn', fields: { cause, oldestRevision }, text };
    }
    case 'logLetGo':
      return { level: 'info', fields: {}, text: 'no longer keeping the log for a peer' };
    case 'damagedState':
      return {
        level: 'error',
        fields: {},
        text: `${event.reason}; fetching a new copy of the state from a peer`,
      };
    case 'rebuilds': {
      const { above, reason } = event;
      return { level: 'warn', fields: { above }, text: `not serving yet: ${reason}` };
    }
    case 'snapshot':
      return snapshotLine(event);
    default:
      return unreachable(event);
  }
}

function snapshotLine({ fact, from, slot }: Extract<ReplicaEvent, { type: 'snapshot' }>): LogLine {
  const at = slot === 0 ? '' : ` at slot ${slot}`;
  const what = `snapshot${at} of replica ${from}`;
  const text = {
    begun: `fetching a ${what}`,
    resumed: `resumed fetching the ${what}`,
    begunAnew: `replica ${from} discarded its snapshot; restarting the download${at}`,
    refusedChunk: `fetching the ${what} again from the start: a chunk was damaged`,
    damagedStaging: `fetching the ${what} again from the start: the stored part was damaged`,
    noSpace: `not enough disk space for the ${what} beside the current state; enlarge the disk or free space on it`,
    complete: `received the whole ${what}`,
    installed: `installing the ${what}`,
    failed: `could not fetch a ${what}`,
  }[fact];
  const level = fact === 'refusedChunk' || fact === 'noSpace' ? 'warn' : 'info';
  return { level, fields: { from, slot, fact }, text };
}

function roleLine({ role, ballot, leader, why }: Extract<ReplicaEvent, { type: 'role' }>): LogLine {
  const name = formatBallot(ballot);
  const fields = { role, ballot: name, ...(leader === undefined ? {} : { leader }), why };
  const whom = leader === undefined ? 'knows no leader' : `follows replica ${leader}`;
  const text = {
    leader: `leads in ballot ${name}`,
    candidate: `campaigns in ballot ${name}`,
    checking: `starts a pre-vote, above ballot ${name}`,
    follower: `${whom}, ballot ${name}`,
  }[role];
  return { level: 'info', fields, text };
}

export function linkLine({ peer, direction, linked, why }: LinkChange): LogLine {
  const stream = direction === 'to' ? `stream to replica ${peer}` : `stream from replica ${peer}`;
  return {
    level: 'info',
    fields: { peer, direction, linked, why },
    text: `${stream} ${linked ? 'is open' : 'is closed'}`,
  };
}
