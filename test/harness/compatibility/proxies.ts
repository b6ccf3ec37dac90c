/** etcdctl through a proxy that speaks HTTP/2 on both sides, and balances over the replicas. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../../src/dev/processes/ports.ts';
import { Etcdctl, keyChecks } from './etcdctl.ts';
import { findProgram } from './programs.ts';
import { addressesOf, eventually, type Part } from './sandbox.ts';

interface Proxy {
  readonly name: string;
  configuration(address: string, replicas: readonly string[]): string;
  flags(file: string, directory: string): readonly string[];
}

export const HAPROXY = partOf({
  name: 'haproxy',
  configuration: (address, replicas) => `
defaults
  mode http
  timeout connect 10s
  timeout client 2m
  timeout server 2m
listen etcd
  bind ${address} proto h2
  http-reuse always
${replicas.map((replica, at) => `  server s${at} ${replica} proto h2\n`).join('')}`,
  flags: (file) => ['-db', '-f', file],
});

export const NGINX = partOf({
  name: 'nginx',
  configuration: (address, replicas) => `
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
  access_log off;
  ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
  client_max_body_size 0;
  upstream synod { ${replicas.map((replica) => `server ${replica};`).join(' ')} keepalive 4; }
  server { listen ${address} http2; location / { grpc_pass grpc://synod; } }
}`,
  flags: (file, directory) => ['-p', directory, '-e', 'stderr', '-c', file],
});

function program(name: string): string | undefined {
  return findProgram(name, ['/usr/sbin']);
}

function partOf(proxy: Proxy): Part {
  return {
    missing: () => [proxy.name, 'etcdctl'].filter((name) => program(name) === undefined),
    async run(sandbox) {
      const replicas = addressesOf(await sandbox.startSynod());
      const address = `127.0.0.1:${(await freePorts(1))[0]}`;
      const file = join(sandbox.directory, 'proxy.conf');
      writeFileSync(file, proxy.configuration(address, replicas));
      sandbox.start(program(proxy.name) ?? proxy.name, proxy.flags(file, sandbox.directory));
      const ctl = new Etcdctl(sandbox, [address]);
      await eventually(proxy.name, () => ctl.lines('member list'));
      // A compaction is left out: the next call may come to a replica that has not applied it yet.
      const ofKeys = Object.entries(keyChecks(ctl)).filter(([name]) => name !== 'compaction');
      const checks = {
        async 'a value of 1 MB'() {
          const value = '0123456789'.repeat(100_000);
          await ctl.lines('put large', value);
          assert((await ctl.lines('get large'))[1] === value);
        },
        'a refusal': () => ctl.refuses('put a b --lease=1', /requested lease not found/),
      };
      for (const [name, check] of [...ofKeys, ...Object.entries(checks)]) {
        await sandbox.checks.run(`etcdctl through ${proxy.name}: ${name}`, check);
      }
    },
  };
}
