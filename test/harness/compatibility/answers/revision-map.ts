/** Synod's revisions run ahead of etcd's, because leases raise them too. This translates them. */

export class RevisionMap {
  /** For each revision of Synod, from 0 on, the one that etcd had at that time. */
  readonly #ofEtcd = [0, 1];

  get synod(): number {
    return this.#ofEtcd.length - 1;
  }

  get etcd(): number {
    return this.toEtcd(this.synod);
  }

  /** Notes where both are after a request. Returns by how much Synod has gained. */
  advance(synod: number, etcd: number): number {
    const gain = synod - this.synod - (etcd - this.etcd);
    while (this.synod < synod) this.#ofEtcd.push(etcd);
    return gain;
  }

  toEtcd(synod: number): number {
    if (synod < 0) return synod;
    return this.#ofEtcd[synod] ?? this.etcd + synod - this.synod;
  }

  /** The revision of Synod that made the same change. */
  toSynod(etcd: number): number {
    if (etcd < 0) return etcd;
    return etcd > this.etcd ? this.synod + etcd - this.etcd : this.#ofEtcd.indexOf(etcd);
  }
}
