/**
 * Resolves host names without blocking disk I/O. getaddrinfo occupies one of the few worker threads
 * that disk I/O also needs, for ten seconds or more if the DNS server is unresponsive. It cannot be
 * cancelled, and delays process exit. So names are first resolved through /etc/hosts and direct DNS
 * queries, which need no thread. That covers plain machines, Docker and Kubernetes.
 *
 * getaddrinfo is the fallback for other names, one at a time. It is skipped while the DNS server is
 * unresponsive, because it would wait for the same server.
 */
import { type LookupAddress, lookup, promises } from 'node:dns';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import type { FindAddresses, Found } from './address-book.ts';

export type DnsAnswer = readonly LookupAddress[] | 'silent';

export interface Ways {
  readonly inHosts: (name: string) => readonly LookupAddress[];
  readonly byDns: (name: string) => Promise<DnsAnswer>;
  /** Resolves a name with getaddrinfo, which occupies a worker thread until it calls back. */
  readonly bySystem: FindAddresses;
}

export class NameLookup {
  readonly #ways: Ways;
  /** Host names queued for getaddrinfo, with their callbacks. The first lookup is in progress. */
  readonly #bySystem = new Map<string, Found[]>();

  constructor(ways: Ways = WAYS) {
    this.#ways = ways;
  }

  readonly find: FindAddresses = (name, found) => {
    const listed = this.#ways.inHosts(name);
    if (listed.length > 0) return found(listed);
    if (isMulticast(name)) return this.#askSystem(name, found);
    void this.#ways.byDns(name).then((answer) => this.#afterDns(name, answer, found));
  };

  #afterDns(name: string, answer: DnsAnswer, found: Found): void {
    if (answer === 'silent') found([]);
    else if (answer.length > 0) found(answer);
    else this.#askSystem(name, found);
  }

  #askSystem(name: string, found: Found): void {
    const asked = this.#bySystem.get(name);
    if (asked !== undefined) return void asked.push(found);
    this.#bySystem.set(name, [found]);
    if (this.#bySystem.size === 1) this.#nextBySystem();
  }

  #nextBySystem(): void {
    const [next] = this.#bySystem;
    if (next === undefined) return;
    const [name, asked] = next;
    this.#ways.bySystem(name, (addresses) => {
      this.#bySystem.delete(name);
      this.#nextBySystem();
      for (const found of asked) found(addresses);
    });
  }
}

/** Multicast DNS names such as `host.local` need getaddrinfo. `a.svc.cluster.local` is not one. */
function isMulticast(name: string): boolean {
  return /^[^.]+\.local\.?$/i.test(name);
}

/** Timeout of one DNS query, and the number of attempts. */
const DNS_TIMEOUT_MS = 1_000;
const DNS_TRIES = 2;
const MAX_SEARCH_DOMAINS = 32;

const WAYS: Ways = {
  inHosts: (name) => addressesInHosts(readOrEmpty('/etc/hosts'), name),
  byDns: (name) => askNameServer(fullNames(readOrEmpty('/etc/resolv.conf'), name)),
  bySystem(name, found) {
    lookup(name, { all: true }, (error, addresses) => found(error === null ? addresses : []));
  },
};

/**
 * Queries DNS for all names in parallel. Returns the addresses of the first name that resolves.
 * Never rejects.
 */
async function askNameServer(names: readonly string[]): Promise<DnsAnswer> {
  // A new resolver each time, because it reads the list of name servers when it is created.
  const resolver = new promises.Resolver({ timeout: DNS_TIMEOUT_MS, tries: DNS_TRIES });
  let isSilent = false;
  const onError = (error: NodeJS.ErrnoException): string[] => {
    isSilent ||= error.code === 'ETIMEOUT';
    return [];
  };
  const answers = names.map((name) =>
    Promise.all([resolver.resolve4(name).catch(onError), resolver.resolve6(name).catch(onError)]),
  );
  for (const answer of answers) {
    const addresses = (await answer).flat().map(withFamily);
    if (addresses.length > 0) return addresses;
  }
  return isSilent ? 'silent' : [];
}

export function withFamily(address: string): LookupAddress {
  return { address, family: isIP(address) };
}

/** Looks up a name in `hosts`, the contents of /etc/hosts. */
export function addressesInHosts(hosts: string, name: string): readonly LookupAddress[] {
  return hosts.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/);
    return isIP(address) > 0 && names.includes(name.toLowerCase()) ? [withFamily(address)] : [];
  });
}

/** The fully qualified names to query, in order. `settings` is the text of /etc/resolv.conf. */
export function fullNames(settings: string, name: string): readonly string[] {
  if (name.endsWith('.')) return [name];
  let domains: readonly string[] = [];
  let minDots = 1;
  for (const line of settings.split('\n')) {
    const [keyword, ...values] = line.trim().split(/\s+/);
    if (keyword === 'search' || keyword === 'domain') domains = values;
    if (keyword !== 'options') continue;
    for (const value of values) {
      const dots = /^ndots:(\d+)$/.exec(value)?.[1];
      if (dots !== undefined) minDots = Number(dots);
    }
  }
  const searched = domains
    .filter((domain) => domain !== '.')
    .slice(0, MAX_SEARCH_DOMAINS)
    .map((domain) => `${name}.${domain}`);
  const isFull = name.split('.').length - 1 >= minDots;
  return isFull ? [name, ...searched] : [...searched, name];
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
