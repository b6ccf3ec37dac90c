/** A running store of another kind, from which `synod import` copies. */
import type { Key } from '../../../kv/key.ts';
import type { Session } from '../../session.ts';

export interface SourceKey {
  readonly key: Key;
  readonly value: Buffer;
  /** The id of its lease in the source, in decimal digits. */
  readonly lease?: string;
  /** Consul's number beside the value, in decimal digits. Absent if it is 0. */
  readonly flags?: string;
}

/** The keys with a prefix, as they were at one moment. */
export interface SourceView {
  /** Tells this store from others of its kind, whichever member is asked: `etcd-8e9e05c52164694d`. */
  readonly origin: string;
  /** For messages: `revision 42`. */
  readonly moment: string;
  readonly count: number;
  /** What the user should know about this view. */
  readonly notes: readonly string[];
  /** In the order of the keys. Can be read again. Throws `Outdated` if the moment is forgotten. */
  pages(): AsyncIterable<readonly SourceKey[]> | Iterable<readonly SourceKey[]>;
}

export interface CopyRules {
  readonly dryRun?: boolean;
  readonly overwrite?: boolean;
}

export interface CopiedUsers {
  readonly roles: number;
  readonly users: number;
  /** How many changes were made, or would be. */
  readonly changes: number;
  /** Those that have a grant in Synod which the source lacks. They are left alone. */
  readonly conflicts: readonly string[];
}

export interface Source {
  view(prefix: Key): Promise<SourceView>;
  /** The ids of all leases, also of those without keys. */
  leases(): Promise<readonly string[]>;
  /** The time to live that a renewal gives. `undefined` if the lease has ended. */
  leaseTtlMs(id: string): Promise<number | undefined>;
  /** Only of a source that has users. `undefined` if none were copied. */
  copyUsers?(session: Session, rules: CopyRules): Promise<CopiedUsers | undefined>;
  close(): void;
}

/** How to reach a source. The certificates and the key are PEM texts. */
export interface SourcePlace {
  readonly url: URL;
  readonly tls: { readonly ca?: string; readonly cert?: string; readonly key?: string };
  readonly timeoutMs: number;
}

/** One of the two stores has moved on, so the copy must compare them again. */
export class Outdated extends Error {
  override readonly name = 'Outdated';
}
