/** The interface to a running etcd or Consul that `synod import` copies from. */
import type { Key } from '../../../kv/key.ts';
import type { Session } from '../../session.ts';

export interface SourceKey {
  readonly key: Key;
  readonly value: Buffer;
  /** In etcd: the revisions that last changed and that created the key. */
  readonly revision?: number;
  readonly createRevision?: number;
  /** The id of the key's lease in the source, as a decimal string. */
  readonly lease?: string;
  /** Consul's flags for the key, as a decimal string. Omitted if 0. */
  readonly flags?: string;
}

/** A point-in-time snapshot of the source's keys under a prefix. */
export interface SourceView {
  /** Identifies the source cluster, whichever member is asked: `etcd-8e9e05c52164694d`. */
  readonly origin: string;
  /** Describes when the snapshot was taken, for messages. For example, `revision 42`. */
  readonly moment: string;
  /** The source's revision, if its clients remember revisions that they will bring to Synod. */
  readonly revision?: number;
  readonly count: number;
  /** Notes about this snapshot to show to the user. */
  readonly notes: readonly string[];
  /** Whether the source has said that it left out keys, for lack of rights. */
  readonly isPartial?: boolean;
  /** Whether a key that the snapshot lacks may only be hidden. */
  hides?(key: Key): Promise<boolean>;
  /** Advice to show if copies were kept for that reason. */
  readonly ifHidden?: string;
  /** Yields all keys in order, on every call. Throws `Outdated` if the revision was compacted. */
  pages(): AsyncIterable<readonly SourceKey[]> | Iterable<readonly SourceKey[]>;
}

export interface CopyRules {
  readonly dryRun?: boolean;
  readonly overwrite?: boolean;
}

export interface CopiedUsers {
  readonly roles: number;
  readonly users: number;
  /** How many changes were made, or would be made in a dry run. */
  readonly changes: number;
  /** Users and roles that were skipped because Synod grants them more than the source does. */
  readonly conflicts: readonly string[];
}

export interface Source {
  view(prefix: Key): Promise<SourceView>;
  /** Lists the ids of all leases, including those without keys. */
  leases(): Promise<readonly string[]>;
  /** Fetches a lease's full TTL, or `undefined` if the lease no longer exists. */
  leaseTtlMs(id: string): Promise<number | undefined>;
  /** Copies users and roles, if the source has any. Resolves to `undefined` if none were copied. */
  copyUsers?(session: Session, rules: CopyRules): Promise<CopiedUsers | undefined>;
  close(): void;
}

/** How to reach a source. The certificates and the key are PEM strings. */
export interface SourcePlace {
  readonly url: URL;
  readonly tls: { readonly ca?: string; readonly cert?: string; readonly key?: string };
  readonly timeoutMs: number;
}

/** Thrown when a change in the import source or in Synod means they must be compared again. */
export class Outdated extends Error {
  override readonly name = 'Outdated';
}
