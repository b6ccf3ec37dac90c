/**
 * Keeps credentials, and renews them before they expire. The SDK's own cache is not used: it never
 * rereads a profile's keys, and goes on serving expired credentials when a renewal fails.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isObject } from '../../runtime/json-object.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { Credentials, CredentialSource } from './credential-sources.ts';
import { StoreError } from './object-store.ts';

/** Renewal begins this long before the expiry, or halfway to it if that is later. */
const RENEW_BEFORE_MS = 300_000;
/** This close to the expiry, requests wait for the renewal. */
const URGENT_MS = 30_000;
/** A missing right gets every request refused, and issuers of credentials limit their callers. */
const REPLACE_EVERY_MS = 60_000;
/** The SDK sets no limit for a `credential_process`. */
const FETCH_MS = 120_000;
/** The providers wrap most errors, so only the text tells an outage from a refusal. */
const OUTAGE =
  /no response|status: (5|429)|ECONN|UNREACH|EAI_AGAIN|hang up|timed?out|Throttl|IDPCommunication/i;

export class CredentialCache {
  readonly #source: CredentialSource;
  #held: Credentials | undefined;
  #renewAtMs = 0;
  #replacedAtMs = -Infinity;
  #renewal: Promise<Credentials> | undefined;

  constructor(source: CredentialSource) {
    this.#source = source;
  }

  async current(): Promise<Credentials> {
    const held = this.#held;
    if (held === undefined) return this.#renew();
    if (Date.now() < this.#renewAtMs) return held;
    const renewal = this.#renew();
    if (remainingMs(held) > URGENT_MS) {
      renewal.catch(() => undefined);
      return held;
    }
    return renewal.catch((error: unknown) => {
      if (remainingMs(held) > 0) return held;
      throw error;
    });
  }

  /** Credentials to try after a refusal. Temporary ones are fetched at a limited rate. */
  async afterRefusal(): Promise<Credentials> {
    const held = this.#held;
    const isTooSoon = Math.abs(Date.now() - this.#replacedAtMs) < REPLACE_EVERY_MS;
    if (held?.expiration !== undefined && isTooSoon) return this.#renewal ?? held;
    this.#replacedAtMs = Date.now();
    return this.#renew();
  }

  /** Concurrent callers share one request. */
  #renew(): Promise<Credentials> {
    return (this.#renewal ??= this.#fetch().finally(() => {
      const leftMs = this.#held === undefined ? 0 : remainingMs(this.#held);
      this.#renewAtMs = Date.now() + Math.max(leftMs - RENEW_BEFORE_MS, leftMs / 2);
      this.#renewal = undefined;
    }));
  }

  async #fetch(): Promise<Credentials> {
    try {
      const fresh = await Promise.race([
        this.#source.fetch(),
        sleep(FETCH_MS, undefined, { ref: false }),
      ]);
      if (fresh === undefined) throw new Error(`no response within ${FETCH_MS / 1000} s`);
      return (this.#held = fresh);
    } catch (error) {
      if (error instanceof StoreError) throw error;
      throw new StoreError(
        isOutage(error) ? 'unavailable' : 'refused',
        `cannot get credentials for S3: ${messageOf(error).trim()}`,
        `check ${this.#source.name}`,
      );
    }
  }
}

function remainingMs({ expiration }: Credentials): number {
  return (expiration?.getTime() ?? Infinity) - Date.now();
}

function isOutage(error: unknown): boolean {
  const response = isObject(error) ? error['$metadata'] : undefined;
  if (isObject(response) && Number(response['httpStatusCode']) >= 500) return true;
  return OUTAGE.test(String(error)) && !messageOf(error).includes('certificate');
}
