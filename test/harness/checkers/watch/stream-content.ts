/** Checks what a watch event says about the previous state of its key. */
import type { Change } from './store-history.ts';
import type { StreamEvent } from './stream.ts';

/**
 * What is wrong with an event. In brackets: the name in etcd's robustness tests.
 *
 *   wrongPrev      `prev` is not what the key held before (previous key-value)
 *   wrongVersions  `version` is not one more than before, or `createRevision` does not fit (is-create)
 */
export const CONTENT_KINDS = ['wrongPrev', 'wrongVersions'] as const;

/** What is known about a key before an event. */
export interface Past {
  /** The last known change. */
  readonly before: Change | undefined;
  /**
   * Whether it is certain that nothing happened after that, because the stream would have reported
   * it.
   */
  readonly isWhole: boolean;
  /** Whether the key may have been deleted without any stream reporting it. */
  readonly mayHaveEnded: boolean;
}

/** Why `prev` is wrong, if it is. The `prev` values of all streams count as known changes. */
export function prevFault(event: StreamEvent, past: Past): string | undefined {
  const { prev, key, revision } = event;
  const { before } = past;
  const what = `the prev of ${JSON.stringify(key)} at revision ${revision}`;
  if (prev === undefined) return `${what} is not there`;
  if (prev === null) {
    if (event.type !== 'put') return `${what} is null, and a ${event.type} ends what is there`;
    if (before?.type !== 'put' || mayBeGone(past)) return undefined;
    return `${what} is null, put at ${before.revision}`;
  }
  const last = before === undefined ? 'nothing' : `a ${before.type} at ${before.revision}`;
  const isSame = before?.revision === prev.revision && before.value === prev.value;
  if (before?.type !== 'put' || !isSame) return `${what} is of ${prev.revision}, last was ${last}`;
  const isVersion = (before.version ?? prev.version) === (prev.version ?? before.version);
  return isVersion ? undefined : `${what} has version ${prev.version}, not ${before.version}`;
}

/** Why the version or create revision of a put is wrong, if it is. */
export function versionFault(event: StreamEvent, past: Past): string | undefined {
  const { type, key, revision, version, createRevision } = event;
  if (type !== 'put' || (version === undefined && createRevision === undefined)) return undefined;
  const isRight = goTogether(event) && followsPrev(event) && followsPast(event, past);
  if (isRight) return undefined;
  const { before } = past;
  const last = before === undefined ? '' : `, after a ${before.type} at ${before.revision}`;
  const said = `version ${version ?? 'unknown'}, created at ${createRevision ?? 'unknown'}`;
  return `${JSON.stringify(key)} has at revision ${revision} ${said}${last}`;
}

function goTogether({ version, createRevision, revision }: StreamEvent): boolean {
  if (version === undefined || createRevision === undefined) return true;
  return (createRevision === revision) === (version === 1) && createRevision <= revision;
}

function followsPrev({ prev, version, createRevision, revision }: StreamEvent): boolean {
  if (prev === undefined) return true;
  if (prev === null) return (version ?? 1) === 1 && (createRevision ?? revision) === revision;
  if (createRevision !== undefined && createRevision > prev.revision) return false;
  return prev.version === undefined || version === undefined || version === prev.version + 1;
}

function followsPast(event: StreamEvent, past: Past): boolean {
  const { before, isWhole } = past;
  const { version, createRevision, revision } = event;
  if (before === undefined) return true;
  const isNew = version === 1 || createRevision === revision;
  if (before.type !== 'put')
    return isWhole ? isNew : (createRevision ?? revision) > before.revision;
  if (createRevision !== undefined && createRevision > before.revision) return mayBeGone(past);
  if (isNew) return mayBeGone(past);
  const isSame =
    (before.createRevision ?? createRevision) === (createRevision ?? before.createRevision);
  if (before.version === undefined || version === undefined) return isSame;
  const isHigher = isWhole ? version === before.version + 1 : version > before.version;
  return isHigher && (isSame || mayBeGone(past));
}

function mayBeGone({ isWhole, mayHaveEnded }: Past): boolean {
  return !isWhole && mayHaveEnded;
}
