/** Checks the text of Dockerfile and docker-compose.yml. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { SETTINGS } from '../../src/dev/local-cluster/shared-settings.ts';
import { loadConfig } from '../../src/config/config.ts';

const dockerfile = readFileSync('Dockerfile', 'utf8').replaceAll(/\\\n\s*/g, '');
const compose = readFileSync('docker-compose.yml', 'utf8');
const REPLICAS = [1, 2, 3];

/** A block of the file with its merged parts. This understands just enough YAML for this file. */
function blockOf(name: string): string {
  const indent = name.startsWith('x-') ? '' : '  ';
  const block = new RegExp(String.raw`^${indent}${name}:.*\n((?:${indent} +.*\n|\n)+)`, 'm').exec(
    compose,
  );
  if (block === null) throw new Error(`no ${name} in docker-compose.yml`);
  const own = block[1] ?? '';
  const merged = [...own.matchAll(/<<: \*([\w-]+)/g)].map((found) => blockOf(`x-${found[1]}`));
  return [own, ...merged].join('');
}

function variablesOf(id: number): Record<string, string> {
  const text = blockOf(`replica-${id}`)
    .replaceAll(/>-\n\s+/g, '')
    .replaceAll(/,\n\s+/g, ',');
  const found = [...text.matchAll(/^ +(SYNOD_\w+): ['"]?(?:\$\{\w+:-)*(.*?)\}*['"]?$/gm)];
  return Object.fromEntries(found.map(([, name = '', value = '']) => [name, value]));
}

describe('Dockerfile', () => {
  const stages = dockerfile.split(/^FROM /m);
  const last = stages.at(-1) ?? '';
  const instruction = (name: string) =>
    new RegExp(String.raw`^${name} (.*)$`, 'm').exec(last)?.[1] ?? '';

  test('has a last stage with the built programs alone', () => {
    expect(stages).toHaveLength(3);
    expect(dockerfile).toMatch(/^ARG NODE_IMAGE=node:26-slim$/m);
    expect(last).toContain('COPY --from=build /app/package/dist dist\n');
    for (const install of dockerfile.matchAll(/^RUN npm ci.*$/gm)) {
      expect(install[0]).toContain('--ignore-scripts');
    }
    expect(last).toContain('COPY --from=build /app/package/node_modules node_modules\n');
    expect(dockerfile).not.toMatch(/^COPY .*\btest\b/m);
    expect(last).not.toMatch(/npm|apt-get|\/app\/node_modules|COPY src|COPY \. /);
  });

  test('runs as a user other than root, who owns the data', () => {
    expect(instruction('USER')).toBe('1000:1000');
    expect(instruction('RUN')).toContain(
      'install -d -o 1000 -g 1000 -m 0700 /data /secret /founded',
    );
    expect(last.indexOf('install -d')).toBeLessThan(last.indexOf('USER'));
    expect(instruction('VOLUME')).toBe('/data');
  });

  test('has the command synod, with the addresses of all replicas', () => {
    const { bin } = JSON.parse(readFileSync('package.json', 'utf8'));
    const command = `/app/${bin.synod}`;
    expect(instruction('RUN')).toContain(`ln -s ${command} /usr/local/bin/synod`);
    const endpoints = REPLICAS.map((id) => `http://replica-${id}:7600`);
    expect(variablesOf(1)['SYNOD_ENDPOINTS']).toBe(endpoints.join(','));
  });

  test('passes SIGTERM to node', () => {
    expect(instruction('STOPSIGNAL')).toBe('SIGTERM');
    const command: unknown = JSON.parse(instruction('CMD'));
    expect(command).toEqual(['node', '--disable-proto=delete', 'dist/src/main.js']);
  });

  test('has a health check for readiness that needs neither curl nor Node', async () => {
    const check = /CMD (\[.*\])$/.exec(instruction('HEALTHCHECK'))?.[1] ?? '';
    expect(JSON.parse(check)).toEqual(['bash', '/app/container-ready']);
    expect(last).toMatch(/^COPY .*scripts\/container-ready \.\/$/m);
    let status = 200;
    const asked: (string | undefined)[] = [];
    const server = createServer((request, response) => {
      asked.push(request.url);
      response.writeHead(status).end('{}');
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('no port');
    const env = { ...process.env, SYNOD_LISTEN_CLIENT_PORT: String(address.port) };
    const statusOfCheck = () =>
      new Promise((resolve) => {
        spawn('bash', ['scripts/container-ready'], { env }).once('close', resolve);
      });
    expect(await statusOfCheck()).toBe(0);
    status = 503;
    expect(await statusOfCheck()).toBe(1);
    expect(asked).toEqual(['/readyz', '/readyz']);
    await new Promise((resolve) => server.close(resolve));
    expect(await statusOfCheck()).toBe(1);
  });

  test('keeps data, secrets and the git history out of the image', () => {
    const ignored = readFileSync('.dockerignore', 'utf8')
      .split('\n')
      .filter((line) => !/^#|^$/.test(line));
    expect(ignored[0]).toBe('*');
    for (const line of ignored.slice(1))
      expect(line).toMatch(
        /^!(package|tsconfig|LICENSE|src|scripts|test\/harness$|config\/(install\.sh|synod\.service)$)/,
      );
  });
});

describe('docker-compose.yml', () => {
  test.each([...REPLICAS.map((id) => `replica-${id}`), 'secret', 'links', 'archiver', 'cli'])(
    '%s is hardened',
    (name) => {
      const block = blockOf(name);
      expect(block).toMatch(/read_only: true/);
      expect(block).toMatch(/cap_drop:\s+- ALL/);
      expect(block).toMatch(/no-new-privileges:true/);
      expect(block).toMatch(/tmpfs:\s+- \/tmp/);
      expect(block).toMatch(/init: true/);
      expect(block).toMatch(/max-size: \d+m, max-file: '\d+'/);
      expect(block).toMatch(/build: \./);
      expect(block).not.toMatch(/privileged: true|network_mode: host|docker\.sock/);
    },
  );

  test.each(['secret', 'links', 'archiver'])('%s leaves no anonymous volume behind', (name) => {
    // The image declares a volume at /data. Docker creates a new one for each container that mounts
    // nothing there.
    expect(blockOf(name)).toMatch(/tmpfs:\s+- \/tmp\s+- \/data\n/);
  });

  test.each(REPLICAS)(
    'replica %i restarts, waits only for the secret, and keeps its data',
    (id) => {
      const block = blockOf(`replica-${id}`);
      expect(block).toMatch(/restart: unless-stopped/);
      expect(block).toMatch(/depends_on:\s+secret:\s+condition: service_completed_successfully\n/);
      expect(block).toContain(`- replica-${id}:/data\n`);
      expect(block).toContain('- secret:/secret:ro\n');
      expect(block).toContain('- founded:/founded\n');
      expect(variablesOf(id)['SYNOD_FOUNDED_FILE']).toMatch(/^\/founded\//);
      expect(compose).toMatch(new RegExp(String.raw`^volumes:[^]*^  replica-${id}:$`, 'm'));
    },
  );

  test('publishes client ports on 127.0.0.1, and no peer ports', () => {
    const published = REPLICAS.map((id) => /ports:\s+- (\S+)/.exec(blockOf(`replica-${id}`))?.[1]);
    expect(published).toEqual(REPLICAS.map((id) => `127.0.0.1:${7590 + 10 * id}:7600`));
    expect(compose.match(/^ +- [\d.]+:\d+:\d+$/gm)).toHaveLength(3);
  });

  test.each(REPLICAS)('replica %i accepts its configuration', (id) => {
    const { SYNOD_SECRET_FILE: secretFile, ...variables } = variablesOf(id);
    expect(secretFile).toBe('/secret/secret');
    const env = { ...variables, SYNOD_DATA_DIR: '/data/replica' };
    const open = loadConfig({ flags: [], env });
    expect(open).toMatchObject({ type: 'refused', problems: [expect.stringMatching(/no secret/)] });
    const loaded = loadConfig({ flags: [], env: { ...env, SYNOD_SECRET: 'x'.repeat(64) } });
    if (loaded.type !== 'config') throw new Error(JSON.stringify(loaded));
    const { members, replicaId, listen } = loaded.config;
    expect(replicaId).toBe(id);
    expect(listen.client).toEqual({ host: '0.0.0.0', port: 7600, open: true });
    // Variables for scripts/fault fill-disk, which default to the usual values.
    expect(loaded.config.limits).toMatchObject({
      diskSoftBytes: 1_073_741_824,
      diskHardBytes: 134_217_728,
    });
    expect(members).toEqual(
      REPLICAS.map((member) => ({
        id: member,
        peerUrl: `http://replica-${member}:7601`,
        clientUrl: `http://127.0.0.1:${7590 + 10 * member}`,
      })),
    );
  });

  test.each(REPLICAS)('replica %i gets every setting of the shell that is not its own', (id) => {
    const { environment } = parse(compose, { merge: true }).services[`replica-${id}`];
    const own = /^SYNOD_(CONFIG|REPLICA_ID|DATA_DIR|MEMBERS|SECRET_FILE|FOUNDED_FILE|LISTEN_.*)$/;
    const isPassed = (name: string): boolean =>
      environment[name] === null || String(environment[name]).includes(`\${${name}:-`);
    const names = ['SYNOD_ADMIN_TOKEN', ...SETTINGS.map(({ variable }) => variable)];
    expect(names.filter((name) => !own.test(name) && !isPassed(name))).toEqual([]);
  });

  test('runs links to every replica, without published ports or the secret', () => {
    const block = blockOf('links');
    for (const id of REPLICAS) {
      const port = 7591 + 10 * id;
      expect(block).toContain(`- --link=${id}=${port}:replica-${id}:7601\n`);
    }
    expect(block).toMatch(/- dist\/scripts\/links.js\n\s+- --door=\/tmp\n/);
    expect(block).not.toMatch(/ports:|volumes:|secret/);
    expect(block).toMatch(/restart: unless-stopped/);
  });

  test('passes the keys for S3 to the archiver, and not the secret', () => {
    const { environment, volumes } = parse(compose, { merge: true }).services.archiver;
    expect(environment).toMatchObject({ AWS_ACCESS_KEY_ID: null, AWS_ENDPOINT_URL: null });
    expect(environment).not.toHaveProperty('SYNOD_SECRET');
    expect(environment.SYNOD_ENDPOINTS).toBe(variablesOf(1)['SYNOD_ENDPOINTS']);
    expect(volumes).toEqual(['archive:/archive']);
  });

  test('draws the secret once, in a service without a network', () => {
    const block = blockOf('secret');
    expect(block).toContain('command: [node, dist/scripts/draw-secret.js, /secret/secret]');
    expect(block).toMatch(/network_mode: none/);
    expect(block).toMatch(/restart: ['"]no['"]/);
    expect(block).toContain('- secret:/secret\n');
  });
});
