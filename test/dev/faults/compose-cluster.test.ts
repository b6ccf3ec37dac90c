/** Faults on containers, with a fake `docker` and fake replicas that only know their members. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { freePorts } from '../../../src/dev/processes/ports.ts';
import { CHECKOUT } from '../../../src/dev/called-as.ts';
import { notice } from '../../../src/notices/notice.ts';
import { heal } from '../../../src/dev/faults/heal.ts';
import { causeLinkFault } from '../../../src/dev/faults/link-faults.ts';
import { insertLinks } from '../../../src/dev/faults/link-insertion.ts';
import { statusLines } from '../../../src/dev/faults/status.ts';
import { composeCluster } from '../../../src/dev/local-cluster/compose-cluster.ts';
import { memberWith, statusWith } from '../../support/replica-status.ts';
import type { RunningCluster } from '../../../src/dev/local-cluster/running-cluster.ts';

const IDS = [1, 2, 3];
const direct = (id: number) => `http://replica-${id}:7601`;
const linked = (id: number) => `http://links:${7591 + 10 * id}`;

let peerUrls: Map<number, string>;
let orders: string[];
/** A removed replica, which only knows its last epoch. */
let removed: number | undefined;
let isOvertaken: boolean;
let calls: () => readonly string[];
let become: (id: number, state: string) => void;

/** Answers like a replica: it knows the leader and the addresses of the members, and moves them. */
function answer(id: number, ports: readonly number[]) {
  const members = () =>
    IDS.filter((member) => member !== removed || id === removed).map((member) => ({
      ...memberWith(member),
      peerUrl: peerUrls.get(member) ?? '',
      clientUrl: `http://127.0.0.1:${ports[member - 1]}`,
    }));
  return (request: IncomingMessage, response: ServerResponse) => {
    let text = '';
    request.on('data', (chunk) => (text += String(chunk)));
    request.on('end', () => {
      if (request.method === 'PUT' && isOvertaken) {
        isOvertaken = false;
        response.writeHead(409).end(JSON.stringify({ reasonCode: notice('change_overtaken') }));
        return;
      }
      if (request.method === 'PUT') {
        const moved = Number(request.url?.split('/').at(-1));
        peerUrls.set(moved, JSON.parse(text).peerUrl);
        orders.push(`${moved} to ${peerUrls.get(moved)}`);
      }
      const role = id === 1 ? 'leader' : 'follower';
      const standing =
        id === removed
          ? { epoch: 1, ready: false, reasons: ['removed: since epoch 2'] }
          : { epoch: 2, ready: true, reasons: [] };
      const body = statusWith({ leader: 1, role, ...standing, members: members() });
      response.end(JSON.stringify(body));
    });
  };
}

beforeEach(async () => {
  const ports = await freePorts(IDS.length);
  peerUrls = new Map(IDS.map((id) => [id, direct(id)]));
  orders = [];
  removed = undefined;
  isOvertaken = false;
  for (const id of IDS) {
    const server = createServer(answer(id, ports)).listen(ports[id - 1], '127.0.0.1');
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
  }
  ({ calls, become } = installFakeDocker(ports));
});

/** Remembers the rules of the links. The name of replica 2's container contains its watermark. */
function installFakeDocker(ports: readonly number[]) {
  const bin = mkdtempSync(path.join(tmpdir(), 'synod-docker-'));
  onTestFinished(() => rmSync(bin, { recursive: true }));
  const states = new Map(IDS.map((id) => [id, 'running']));
  const showStates = () => {
    const containers = IDS.map((id) =>
      JSON.stringify({
        ID: `c${id}`,
        Service: `replica-${id}`,
        State: states.get(id),
        Publishers: [{ TargetPort: 7600, PublishedPort: ports[id - 1] }],
      }),
    );
    writeFileSync(path.join(bin, 'ps'), containers.join('\n'));
  };
  showStates();
  writeFileSync(
    path.join(bin, 'docker'),
    `#!/bin/sh
echo "$*\${REPLICA_2_DISK_HARD_BYTES:+ with $REPLICA_2_DISK_HARD_BYTES}" >> '${bin}/calls'
case "$*" in
  inspect*)
    shift 3
    for name; do echo '["SYNOD_LIMITS_DISK_HARD_BYTES='"\${name#c?}"'"]'; done ;;
  *" run "*) echo '1 bits flipped of log/000005.log (9 bytes)' ;;
  *" ps "*) sed "s/c2/c2$(cat '${bin}/mark')/" '${bin}/ps' ;;
  *'{"do":"show"}'*)
    test -f '${bin}/up' || exit 1
    links=$(cat '${bin}/up')
    echo "{\\"ok\\":true,\\"message\\":\\"\\",\\"links\\":$links}" ;;
  *'"do":"set"'*)
    echo "$*" | sed 's/.*"links"://; s/,"before".*//; s/}$//' > '${bin}/up'
    echo '{"ok":true,"message":""}' ;;
  *" up "*links) echo '[]' > '${bin}/up' ;;
  *" up "*) echo "$REPLICA_2_DISK_HARD_BYTES" > '${bin}/mark' ;;
esac
`,
  );
  writeFileSync(path.join(bin, 'mark'), '');
  chmodSync(path.join(bin, 'docker'), 0o755);
  vi.stubEnv('PATH', `${bin}${path.delimiter}${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  return {
    calls: () => readFileSync(path.join(bin, 'calls'), 'utf8').trim().split('\n'),
    become: (id: number, state: string) => {
      states.set(id, state);
      showStates();
    },
  };
}

test('the first link fault opens the links and moves the members there; heal moves them back', async () => {
  const cluster = composeCluster(CHECKOUT);
  const lines: string[] = [];
  const report = (line: string) => void lines.push(line);
  await causeLinkFault(cluster, { type: 'cut', from: 2, to: 'leader' }, report);
  expect(orders).toEqual(IDS.map((id) => `${id} to ${linked(id)}`));
  expect(lines.at(-2)).toMatch(/^messages from replica 2 to replica 1 are lost/);
  expect(lines.at(-1)).toBe('replica 1 leads; replicas 1, 2, 3 can serve clients');
  expect(calls()).toContain('compose up --detach --no-deps --no-recreate --wait links');
  expect(calls()).toContain(
    'compose exec -T links node dist/scripts/links.js --door /tmp ask ' +
      '{"do":"set","links":[{"from":2,"to":1,"rules":{"cut":true}}],"before":[]}',
  );
  expect(await statusLines(cluster)).toContain('link 2 -> 1  cut');

  // The links are in place, so no member moves again.
  expect(await insertLinks(cluster)).toEqual([]);
  expect(orders).toHaveLength(3);

  await heal(cluster, report);
  expect(orders.slice(3)).toEqual(IDS.map((id) => `${id} to ${direct(id)}`));
  expect(lines.at(-1)).toBe('the replicas reach each other directly again');
  expect(await statusLines(cluster)).not.toContain('link 2 -> 1  cut');
});

test('links are inserted despite a concurrent membership change, but not while a replica is down', async () => {
  const cluster = composeCluster(CHECKOUT);
  const away: RunningCluster = {
    ...cluster,
    replicas: async () =>
      (await cluster.replicas()).map((one) => (one.id === 2 ? { ...one, state: 'paused' } : one)),
  };
  await expect(insertLinks(away)).rejects.toThrow(/replica 2 is paused.*fault resume 2/);
  expect(orders).toEqual([]);
  isOvertaken = true;
  await insertLinks(cluster);
  expect(orders).toHaveLength(IDS.length);
  expect(await insertLinks(away)).toEqual([]);
});

test('heal does not wait for a removed replica, and still removes the links', async () => {
  const cluster = composeCluster(CHECKOUT);
  const lines: string[] = [];
  await insertLinks(cluster);
  removed = 3;
  await heal(cluster, (line) => void lines.push(line));
  expect(orders.slice(3)).toEqual([1, 2].map((id) => `${id} to ${direct(id)}`));
  expect(lines).toContain('not waiting for replica 3: removed from the cluster');
  expect(lines.at(-1)).toBe('the replicas reach each other directly again');
});

test('a container is recreated so that its disk counts as full, and again to undo that', async () => {
  const cluster = composeCluster(CHECKOUT);
  const shown = async () =>
    (await statusLines(cluster)).filter((line) => /counts as full/.test(line));
  expect(await cluster.undoHarm(2)).toBeUndefined();
  expect(await cluster.harm(2, { type: 'fullDisk' })).toMatch(/replica 2 .* counts as full/);
  expect(await shown()).toEqual([expect.stringMatching(/^replica 2 .*; its disk counts as full$/)]);
  expect(await cluster.undoHarm(1)).toBeUndefined();
  expect(await cluster.undoHarm(2)).toMatch(/replica 2 was recreated/);
  expect(await shown()).toEqual([]);
  const up = 'compose up --detach --no-deps --no-build replica-2';
  expect(calls().filter((call) => call.includes(' up '))).toEqual([`${up} with ${2 ** 52}`, up]);
});

test('another container damages the files while the replica is stopped', async () => {
  const done = await composeCluster(CHECKOUT).harm(2, { type: 'corrupt' });
  expect(done).toBe(
    'replica 2 was stopped, damaged and started: 1 bits flipped of log/000005.log (9 bytes)',
  );
  expect(calls().filter((call) => !call.includes(' ps '))).toEqual([
    'compose stop replica-2',
    'compose run --rm --no-deps -T replica-2 node dist/scripts/damage-data.js /data/replica',
    'compose start replica-2',
  ]);
});

test.each([
  ['exited', 'kill', 'replica 2 is already down'],
  ['exited', 'pause', 'replica 2 is not running: exited'],
  ['paused', 'pause', 'replica 2 is not running: paused'],
  ['running', 'resume', 'replica 2 is not paused: running'],
  ['paused', 'restart', 'replica 2 is paused: resume it, or kill it first'],
] as const)(
  'a container that is %s refuses to %s, where compose would silently do nothing',
  async (state, action, why) => {
    become(2, state);
    await expect(composeCluster(CHECKOUT).execute(action, 2)).rejects.toThrow(why);
    expect(calls()).toEqual(['compose ps --all --format json']);
  },
);

test('faults of disks and files need a running replica', async () => {
  become(2, 'exited');
  for (const type of ['fullDisk', 'corrupt'] as const) {
    await expect(composeCluster(CHECKOUT).harm(2, { type })).rejects.toThrow(
      'replica 2 is not running',
    );
  }
  await expect(composeCluster(CHECKOUT).execute('kill', 4)).rejects.toThrow(
    'replica 4 does not have a container',
  );
  expect(new Set(calls())).toEqual(new Set(['compose ps --all --format json']));
});

test('a missing compose plugin is reported clearly', async () => {
  const [bin = ''] = (process.env['PATH'] ?? '').split(path.delimiter);
  writeFileSync(path.join(bin, 'docker'), '#!/bin/sh\necho "usage: docker COMMAND" >&2\nexit 1\n');
  await expect(composeCluster(CHECKOUT).replicas()).rejects.toThrow(
    /^docker compose is not installed/,
  );
});

test('the clock of a container cannot be changed', async () => {
  await expect(composeCluster(CHECKOUT).harm(1, { type: 'offset', ms: 5 })).rejects.toThrow(
    /has the clock of its machine/,
  );
});
