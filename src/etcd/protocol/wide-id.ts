/** A lease id beyond 2^53. Synod has no such lease, but clients expect the exact id in the response. */
export class WideId {
  /** The id's low and high 32 bits, in the form that protobufjs accepts. */
  readonly low: number;
  readonly high: number;

  constructor(id: bigint) {
    this.low = Number(BigInt.asIntN(32, id));
    this.high = Number(BigInt.asIntN(32, id >> 32n));
  }

  toString(): string {
    return `${(BigInt(this.high) << 32n) + BigInt(this.low >>> 0)}`;
  }
}
