/**
 * An etcd cluster on this machine. Its settings are the defaults, so it syncs every write, except
 * that it may keep more history.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { z } from 'zod';

import { type Child, startChild } from '../../src/dev/processes/child.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import type { DelayedLinks } from './delayed-links.ts';
import { EtcdLinks } from './etcd-links.ts';
import { stopAll, type System, type SystemReplica, type TlsFiles } from './system.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';

const STATUS_LIMIT_MS = 1_000;
const LEADER_LIMIT_MS = 20_000;
/** Large values would exceed the default of 2 GiB within some rounds. */
const HISTORY_BYTES = 8 * 1024 ** 3;

const STATUS = z.object({
  header: z.object({ member_id: z.string() }),
  leader: z.string().default('0'),
  raftTerm: z.string().default('0'),
});
const RESPONSE = z.object({ header: z.object({ revision: z.coerce.number() }) });

interface Member extends SystemReplica {
  readonly start: () => Child;
  child: Child;
}

export interface EtcdOptions {
  /** Whether the members reach each other through proxies, so that one can be cut off. */
  readonly hasLinks?: boolean;
  /** In place of `hasLinks`. */
  readonly delays?: DelayedLinks | undefined;
  readonly tls?: TlsFiles | undefined;
  readonly hasDefaultQuota?: boolean;
  readonly flags?: readonly string[];
  /** Goes before the command of each member. */
  readonly prefix?: readonly string[];
}

export async function startEtcd(
  replicas: number,
  directory: string,
  {
    delays,
    flags = [],
    hasDefaultQuota = false,
    hasLinks = false,
    prefix = [],
    tls,
  }: EtcdOptions = {},
): Promise<System> {
  mkdirSync(directory, { recursive: true });
  const ports = await freePorts(replicas * 4);
  const peers = `${tls === undefined ? 'http' : 'https'}://127.0.0.1`;
  const delayed =
    delays && (await Promise.all(ports.slice(0, replicas).map((port) => delays.open(port))));
  const reachedAt = (id: number): number =>
    delayed?.[id - 1] ?? ports[(hasLinks ? 2 * replicas : 0) + id - 1] ?? 0;
  const links = new EtcdLinks();
  for (const id of hasLinks ? range(replicas) : [])
    await links.open(id, reachedAt(id), ports[id - 1] ?? 0);
  const initial = range(replicas).map((n) => `m${n}=${peers}:${reachedAt(n)}`);
  const members = range(replicas).map((id): Member => {
    const clientUrl = `http://127.0.0.1:${ports[replicas + id - 1]}`;
    const peerUrl = `${peers}:${ports[id - 1]}`;
    const args = ['--name', `m${id}`, '--data-dir', join(directory, `m${id}`)];
    args.push('--listen-peer-urls', peerUrl);
    args.push('--initial-advertise-peer-urls', `${peers}:${reachedAt(id)}`);
    const tlsUrl = `https://127.0.0.1:${ports[3 * replicas + id - 1]}`;
    const urls = tls === undefined ? clientUrl : `${clientUrl},${tlsUrl}`;
    args.push('--listen-client-urls', urls, '--advertise-client-urls', clientUrl);
    if (tls !== undefined) args.push(...tlsFlags(tls));
    args.push('--initial-cluster', initial.join(','), '--log-level', 'error', ...flags);
    if (!hasDefaultQuota) args.push('--quota-backend-bytes', String(HISTORY_BYTES));
    const [program = '', ...rest] = [...prefix, 'etcd', ...args];
    const start = (): Child => startChild(program, rest, { output: join(directory, `m${id}.log`) });
    return { id, clientUrl, etcdUrl: clientUrl, ...(tls && { tlsUrl }), start, child: start() };
  });
  const memberIds = new Map<number, string>();
  const system = systemOf(members, links, (id) => memberIds.get(id) ?? '0');
  await system.ready(LEADER_LIMIT_MS);
  for (const member of members) {
    const status = await waitFor(() => ask(member), {
      what: 'etcd status',
      limitMs: LEADER_LIMIT_MS,
    });
    memberIds.set(member.id, status.header.member_id);
  }
  return system;
}

function tlsFlags({ caFile, certFile, keyFile }: TlsFiles): readonly string[] {
  const files = (prefix: string) => [
    `--${prefix}cert-file=${certFile}`,
    `--${prefix}key-file=${keyFile}`,
  ];
  const peers = [`--peer-trusted-ca-file=${caFile}`, '--peer-client-cert-auth'];
  // By default, a member forgets a token that it has not seen for five minutes.
  return [...files(''), ...files('peer-'), ...peers, '--auth-token-ttl=86400'];
}

function systemOf(
  members: readonly Member[],
  links: EtcdLinks,
  memberIdOf: (id: number) => string,
): System {
  return {
    name: 'etcd',
    replicas: () => members,
    leader: () =>
      waitFor(() => findLeader(members), { what: 'etcd leader', limitMs: LEADER_LIMIT_MS }),
    restart: async (id) => {
      const member = members.find((one) => one.id === id);
      if (member === undefined) throw new Error(`no member ${id}`);
      await member.child.ended;
      member.child = member.start();
    },
    ready: async (limitMs) => {
      for (const member of members) {
        const healthy = async (): Promise<true | undefined> =>
          (await fetch(`${member.clientUrl}/health`, signal(STATUS_LIMIT_MS))).ok || undefined;
        await waitFor(healthy, { what: `health of etcd member ${member.id}`, limitMs });
      }
    },
    put: async (replica, key, limitMs) => {
      const body = { key: base64(key), value: base64('1') };
      const response = await post(replica.clientUrl, '/v3/kv/put', body, limitMs);
      return response.ok;
    },
    termLedBy,
    transfer: async (leader, to) => {
      const path = '/v3/maintenance/transfer-leadership';
      const response = await post(
        leader.clientUrl,
        path,
        { targetID: memberIdOf(to.id) },
        LEADER_LIMIT_MS,
      );
      const text = await response.text();
      if (!response.ok) throw new Error(`etcd did not hand over: ${response.status} ${text}`);
    },
    isolate: (id) => links.isolate(id, BigInt(memberIdOf(id))),
    heal: () => links.heal(),
    stop: async () => {
      await stopAll(members.map((member) => member.child));
      links.close();
    },
  };
}

async function findLeader(members: readonly Member[]): Promise<Member | undefined> {
  for (const member of members) {
    if (member.child.isRunning() && (await termLedBy(member)) !== undefined) return member;
  }
  return undefined;
}

async function termLedBy(member: SystemReplica): Promise<number | undefined> {
  const response = await ask(member);
  const isLeader = response !== undefined && response.leader === response.header.member_id;
  return isLeader ? Number(response.raftTerm) : undefined;
}

async function ask(member: SystemReplica): Promise<z.infer<typeof STATUS> | undefined> {
  try {
    const response = await post(member.clientUrl, '/v3/maintenance/status', {}, STATUS_LIMIT_MS);
    return STATUS.parse(await response.json());
  } catch {
    return undefined;
  }
}

/** Calls a method of etcd's API, such as `kv/put`, at either system. Resolves to the revision. */
export async function callJson(
  { etcdUrl }: SystemReplica,
  method: string,
  body: object,
  limitMs: number,
): Promise<number> {
  const response = await post(etcdUrl, `/v3/${method}`, body, limitMs);
  if (!response.ok) throw new Error(`${method} at ${etcdUrl}: ${await response.text()}`);
  return RESPONSE.parse(await response.json()).header.revision;
}

async function post(url: string, path: string, body: object, limitMs: number): Promise<Response> {
  return fetch(url + path, { method: 'POST', body: JSON.stringify(body), ...signal(limitMs) });
}

function signal(limitMs: number): { signal: AbortSignal } {
  return { signal: AbortSignal.timeout(limitMs) };
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

function range(count: number): readonly number[] {
  return Array.from({ length: count }, (_, at) => at + 1);
}
