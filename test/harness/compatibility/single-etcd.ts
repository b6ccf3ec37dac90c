/** A real etcd of one member. */
import { join } from 'node:path';
import { startChild } from '../../../src/dev/processes/child.ts';
import { freePorts } from '../../../src/dev/processes/ports.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { bareEnvironment } from './programs.ts';

const READY_LIMIT_MS = 60_000;

export interface SingleEtcd {
  readonly url: string;
  stop(): Promise<void>;
}

export interface EtcdOptions {
  /** With these files it speaks TLS, and wants a client certificate from the same CA. */
  readonly tls?: { readonly certFile: string; readonly keyFile: string; readonly caFile: string };
  readonly flags?: readonly string[];
}

export async function startSingleEtcd(
  directory: string,
  { flags = [], tls }: EtcdOptions = {},
): Promise<SingleEtcd> {
  const [clientPort, peerPort] = await freePorts(2);
  const url = `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${clientPort}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const args = ['--name=one', `--data-dir=${join(directory, `etcd-${clientPort}`)}`, ...flags];
  args.push(`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`);
  args.push(`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`);
  args.push(`--initial-cluster=one=${peerUrl}`);
  if (tls !== undefined) {
    args.push(`--cert-file=${tls.certFile}`, `--key-file=${tls.keyFile}`);
    args.push(`--trusted-ca-file=${tls.caFile}`, '--client-cert-auth');
  }
  const lines: string[] = [];
  let isServing = false;
  const output = (line: string): void => {
    if (!isServing) lines.push(line);
    isServing ||= /serving (insecure )?client (requests|traffic)/.test(line);
  };
  const child = startChild('etcd', args, { output, environment: bareEnvironment() });
  const hasStarted = () => isServing || !child.isRunning() || undefined;
  await waitFor(hasStarted, { what: 'start of etcd', limitMs: READY_LIMIT_MS });
  if (!child.isRunning()) throw new Error(`etcd has ended:\n${lines.join('\n')}`);
  return {
    url,
    async stop() {
      child.signal('SIGKILL');
      await child.ended;
    },
  };
}
