/** A real nginx that compresses every response, with the settings of the deployment guide. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { startChild } from '../../src/dev/processes/child.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { findProgram } from '../harness/compatibility/programs.ts';
import { temporaryFolder } from './temporary-folder.ts';
import { until } from './until.ts';

export const NGINX = findProgram('nginx', ['/usr/sbin']);

const TEMPORARY_FILES = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];

/** Resolves to the proxy's URL. It ends with the test. */
export async function startGzipProxy(target: string): Promise<string> {
  const folder = temporaryFolder();
  const [port] = await freePorts(1);
  const [, settings] =
    /```nginx\n([^`]*)/.exec(readFileSync('docs/guide/deployment.md', 'utf8')) ?? [];
  writeFileSync(
    path.join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off;
      ${TEMPORARY_FILES.map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
      gzip on; gzip_types *; gzip_min_length 1; gzip_proxied any;
      server { listen 127.0.0.1:${port}; location / { proxy_pass ${target}; ${settings} } }
    }`,
  );
  const flags = ['-p', folder, '-e', 'stderr', '-c', 'nginx.conf'];
  const nginx = startChild(NGINX ?? 'nginx', flags, { output: path.join(folder, 'log') });
  onTestFinished(async () => {
    nginx.signal('SIGKILL');
    await nginx.ended;
  });
  // nginx writes this file once it listens.
  await until(() => existsSync(path.join(folder, 'nginx.pid')), 30_000);
  return `http://127.0.0.1:${port}`;
}
