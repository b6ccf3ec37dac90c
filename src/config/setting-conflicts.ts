/** Checks settings that depend on each other. Each conflict names the setting to change. */
import { MIN_STANDSTILL_MS } from './read-lease-length.ts';
import { type Config, configSchema } from './settings-schema.ts';

interface Contradiction {
  readonly path: readonly (string | number)[];
  readonly message: string;
}

export const consistentConfigSchema = configSchema.superRefine((config, context) => {
  for (const { path, message } of contradictions(config)) {
    context.addIssue({ code: 'custom', path: [...path], message });
  }
});

function contradictions(config: Config): readonly Contradiction[] {
  return [
    ...memberContradictions(config),
    ...quorumContradictions(config),
    ...listenContradictions(config),
    ...missingPorts(config),
    ...tlsContradictions(config),
    ...timingContradictions(config),
    ...leaseContradictions(config),
    ...diskContradictions(config),
  ];
}

function memberContradictions({ members, replicaId: self }: Config): readonly Contradiction[] {
  const found: Contradiction[] = [];
  const seen = new Map<string, string>();
  for (const [index, member] of members.entries()) {
    const names = { id: `id ${member.id}`, peerUrl: member.peerUrl, clientUrl: member.clientUrl };
    for (const [field, name] of Object.entries(names)) {
      const earlier = seen.get(name);
      const message = `${name} is used twice (also in ${earlier})`;
      if (earlier !== undefined) found.push({ path: ['members', index, field], message });
      seen.set(name, `members.${index}.${field}`);
    }
  }
  if (!members.some((member) => member.id === self)) {
    found.push({ path: ['members'], message: `must include this replica, ${self}` });
  }
  return found;
}

function quorumContradictions({ members, quorums }: Config): readonly Contradiction[] {
  const count = members.length;
  if (quorums.phase1 === undefined && quorums.phase2 === undefined) return [];
  if (quorums.phase1 === undefined || quorums.phase2 === undefined) {
    return [{ path: ['quorums'], message: 'set both phase1 and phase2, or neither' }];
  }
  if (Math.max(quorums.phase1, quorums.phase2) > count) {
    return [{ path: ['quorums'], message: `a quorum cannot be larger than the ${count} members` }];
  }
  if (quorums.phase1 + quorums.phase2 > count) return [];
  const message =
    `phase1 + phase2 must be greater than ${count}, the number of members, so that quorums ` +
    'overlap';
  return [{ path: ['quorums'], message }];
}

function listenContradictions({ listen }: Config): readonly Contradiction[] {
  const names = ['client', 'peer', 'etcd', 'probe'] as const;
  return names.flatMap((name) => {
    const { port } = listen[name];
    const first = names.find((other) => listen[other].port === port);
    if (port === undefined || first === name) return [];
    return [{ path: ['listen', name, 'port'], message: `${port} is already the ${first} port` }];
  });
}

function missingPorts({ listen: { etcd, probe } }: Config): readonly Contradiction[] {
  const found: Contradiction[] = [];
  if (etcd.port === undefined && (etcd.host ?? etcd.url ?? etcd.version) !== undefined) {
    const message =
      'is needed for listen.etcd.host and listen.etcd.url, and for listen.etcd.version';
    found.push({ path: ['listen', 'etcd', 'port'], message });
  }
  if (probe.port === undefined && (probe.host !== undefined || probe.open)) {
    const message = 'is needed for listen.probe.host and listen.probe.open';
    found.push({ path: ['listen', 'probe', 'port'], message });
  }
  return found;
}

function tlsContradictions({ members, replicaId, tls }: Config): readonly Contradiction[] {
  const found: Contradiction[] = [];
  for (const port of ['client', 'peer'] as const) {
    const settings = tls[port];
    if (settings?.requireCertificate !== true || settings.caFile !== undefined) continue;
    const message = 'is needed for requireCertificate, to verify client certificates';
    found.push({ path: ['tls', port, 'caFile'], message });
  }
  const index = members.findIndex(({ id }) => id === replicaId);
  if (members[index]?.peerUrl.startsWith('https:') === true && tls.peer === undefined) {
    const message = 'must begin with http://, or this replica needs a certificate: set tls.peer';
    found.push({ path: ['members', index, 'peerUrl'], message });
  }
  return found;
}

function timingContradictions({ timing }: Config): readonly Contradiction[] {
  const found: Contradiction[] = [];
  if (timing.heartbeatMs < timing.tickMs) {
    const message = `must be at least tickMs, ${timing.tickMs}`;
    found.push({ path: ['timing', 'heartbeatMs'], message });
  }
  if (timing.leaderTimeoutMs < 3 * timing.heartbeatMs) {
    const message = `must be at least three heartbeats, ${3 * timing.heartbeatMs}`;
    found.push({ path: ['timing', 'leaderTimeoutMs'], message });
  }
  return found;
}

function leaseContradictions({ leaseReads, timing }: Config): readonly Contradiction[] {
  if (!leaseReads) return [];
  const found: Contradiction[] = [];
  const standstillMs = (timing.leaderTimeoutMs * timing.leaseDriftPerMille) / 1000;
  const leaseMs = timing.leaderTimeoutMs - 3 * standstillMs;
  const path = ['timing', 'leaseDriftPerMille'];
  if (leaseMs < 2 * timing.heartbeatMs) {
    const message = `leaves a lease of ${leaseMs} ms, less than two heartbeats`;
    found.push({ path, message });
  }
  if (standstillMs < MIN_STANDSTILL_MS) {
    const message =
      `allows for pauses of ${standstillMs} ms, but a replica cannot detect pauses below ` +
      `${MIN_STANDSTILL_MS} ms`;
    found.push({ path, message });
  }
  return found;
}

function diskContradictions({ limits }: Config): readonly Contradiction[] {
  const { diskHardBytes, diskReserveBytes, diskSoftBytes } = limits;
  const found: Contradiction[] = [];
  if (diskSoftBytes < diskHardBytes) {
    const message = `must be at least diskHardBytes, ${diskHardBytes}`;
    found.push({ path: ['limits', 'diskSoftBytes'], message });
  }
  if (diskReserveBytes > 0 && diskReserveBytes >= diskHardBytes) {
    const message =
      `must be less than diskHardBytes, ${diskHardBytes}, because the reserve counts as free ` +
      'space';
    found.push({ path: ['limits', 'diskReserveBytes'], message });
  }
  return found;
}
