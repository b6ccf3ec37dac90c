/** The parts of the launcher that need no processes. test/processes tests the whole. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { settingsIn } from '../../src/config/flags.ts';
import { loadConfig } from '../../src/config/config.ts';
import { UsageError } from '../../src/process/exit-status.ts';
import { CHECKOUT } from '../../src/dev/called-as.ts';
import { askLauncher, openControlSocket } from '../../src/dev/local-cluster/control.ts';
import {
  addressesOf,
  deleteCluster,
  fileOf,
  noteLinks,
  prepareFolder,
  readShape,
} from '../../src/dev/local-cluster/data-folder.ts';
import { logView } from '../../src/dev/local-cluster/log-view.ts';
import { clusterOptions, shapeFor } from '../../src/dev/local-cluster/options.ts';
import { drawSecret } from '../../src/dev/processes/secret-file.ts';
import { parsedCommand } from '../cli/parsed-command.ts';

function parseClusterOptions(words: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const dev = parsedCommand(['dev', ...words]);
  return clusterOptions(dev.opts(), { ...dev.settingSources, env }, CHECKOUT);
}

function makeFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-folder-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

const SHAPE = { replicas: 3, port: 7600 };

describe('the data folder', () => {
  test('keeps the etcd ports once it has them, and moves the links out of their way', () => {
    const folder = makeFolder();
    const withEtcd = parseClusterOptions(['--etcd', '--data', folder]);
    prepareFolder(folder, SHAPE);
    noteLinks(folder, true);
    expect(() => shapeFor(withEtcd, readShape(folder))).toThrow(/links use the ports/);
    noteLinks(folder, false);
    prepareFolder(folder, shapeFor(withEtcd, readShape(folder)));
    const shape = shapeFor({ ...withEtcd, etcd: false }, readShape(folder));
    expect(addressesOf(shape)[1]).toMatchObject({ etcdPort: 7612, linkPort: 7613 });
  });

  test('has configuration files that replicas accept', () => {
    const folder = makeFolder();
    prepareFolder(folder, SHAPE);
    expect(readShape(folder)).toEqual(SHAPE);
    const loaded = addressesOf(SHAPE).map(({ id }) =>
      loadConfig({ flags: settingsIn(['--config', fileOf(folder, id, 'json')]), env: {} }),
    );
    expect(loaded.map(({ type }) => type)).toEqual(['config', 'config', 'config']);
    for (const one of loaded) {
      expect(one).toMatchObject({
        secrets: { secret: expect.any(Uint8Array) },
        config: { log: { format: 'json' } },
      });
    }
  });

  test('has a secret that is drawn once, and that only its owner can read', () => {
    const file = path.join(makeFolder(), 'secret');
    expect(drawSecret(file)).toBe(true);
    const secret = readFileSync(file, 'utf8');
    expect(secret).toMatch(/^[0-9a-f]{64}\n$/);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(drawSecret(file)).toBe(false);
    expect(readFileSync(file, 'utf8')).toBe(secret);
  });

  test('keeps files of others when the cluster is deleted', () => {
    const folder = makeFolder();
    prepareFolder(folder, SHAPE);
    mkdirSync(path.join(folder, 'replica-1'));
    for (const name of ['notes', 'replica-x', 'replica-1.json.bak']) {
      writeFileSync(path.join(folder, name), '');
    }
    deleteCluster(folder);
    expect(existsSync(path.join(folder, 'secret'))).toBe(false);
    expect(existsSync(path.join(folder, 'replica-1'))).toBe(false);
    expect(readShape(folder)).toBeUndefined();
    for (const name of ['notes', 'replica-x', 'replica-1.json.bak']) {
      expect(existsSync(path.join(folder, name))).toBe(true);
    }
  });

  test('forgets that its cluster was founded when that is deleted', () => {
    const folder = makeFolder();
    prepareFolder(folder, SHAPE);
    mkdirSync(path.join(folder, 'founded'));
    for (const name of ['replica-1.id', 'mine.id'])
      writeFileSync(path.join(folder, 'founded', name), '');
    deleteCluster(folder);
    expect(existsSync(path.join(folder, 'founded', 'replica-1.id'))).toBe(false);
    expect(existsSync(path.join(folder, 'founded', 'mine.id'))).toBe(true);
  });

  test('is neither used nor deleted if another program created the files', () => {
    const folder = makeFolder();
    mkdirSync(path.join(folder, 'replica-2'));
    expect(() => prepareFolder(folder, SHAPE)).toThrow(/replica-2 belongs to another cluster/);
    expect(() => deleteCluster(folder)).toThrow(/nothing was deleted/);
    writeFileSync(path.join(folder, 'cluster.json'), '{"format":2,"replicas":3,"port":7600}');
    expect(() => deleteCluster(folder)).toThrow(/not written by this version/);
    expect(existsSync(path.join(folder, 'replica-2'))).toBe(true);
  });
});

describe('the options of npm run cluster', () => {
  test('default to the cluster in the folder, and must not contradict it', () => {
    const options = parseClusterOptions([]);
    const existing = { replicas: 5, port: 8000 };
    expect(shapeFor(options, undefined)).toEqual(SHAPE);
    expect(shapeFor(options, existing)).toEqual(existing);
    expect(shapeFor({ ...options, replicas: 5 }, existing)).toEqual(existing);
    expect(() => shapeFor({ ...options, replicas: 3 }, existing)).toThrow(
      /has a cluster of 5 replicas/,
    );
    expect(() => shapeFor({ ...options, port: 7600 }, existing)).toThrow(/from port 8000/);
  });

  test('pass settings on, and keep the TLS that the cluster began with', () => {
    const options = parseClusterOptions(['--log-level', 'debug'], { SYNOD_TLS_PEER_CA_FILE: 'a' });
    expect(options.settings).toEqual({
      flags: [{ name: '--log-level', value: 'debug' }],
      tls: ['peer'],
    });
    const shape = shapeFor(options, undefined);
    expect(addressesOf(shape)[0]).toMatchObject({
      clientUrl: 'http://127.0.0.1:7600',
      peerUrl: 'https://127.0.0.1:7601',
    });
    expect(() => shapeFor(options, SHAPE)).toThrow('has a cluster without TLS');
    expect(() => shapeFor(parseClusterOptions([]), shape)).toThrow('with the settings tls.peer');
  });

  test.each([
    [{ SYNOD_CONFIG: 'file' }, 'SYNOD_CONFIG must be unset'],
    [{ SYNOD_LISTEN_ETCD_PORT: '2379' }, 'use --etcd'],
    [{ npm_lifecycle_event: 'cluster', npm_config_fresh: 'true' }, 'npm run cluster -- --fresh'],
  ])('refuse %j', (env, said) => {
    expect(() => parseClusterOptions([], env)).toThrow(said);
  });

  test.each([
    ['--replicas', '0'],
    ['--replicas', '10'],
    ['--replicas', '3.5'],
    ['--port', '0'],
    ['--port', '65500'],
    ['--port', ''],
    ['--data', ''],
    ['--nothing'],
    ['three'],
    ['--port', '8000', '--port', '9000'],
    ['--admin-token', 'secret'],
    ['--data-dir', 'here'],
    ['--listen-client-host', '0.0.0.0'],
  ])('are refused by name: %s %s', (...argv) => {
    expect(() => parseClusterOptions(argv)).toThrow(UsageError);
    expect(() => parseClusterOptions(argv)).toThrow(argv[0]);
  });
});

describe('the control socket', () => {
  test('admits one launcher, answers requests, and replaces the socket of a killed launcher', async () => {
    const folder = path.join(makeFolder(), 'a-folder-with-a-long-name'.repeat(8));
    mkdirSync(folder);
    const answer = { ok: true, message: 'done' };
    const socket = await openControlSocket(folder, async () => answer);
    expect(socket).toBeDefined();
    expect(await openControlSocket(folder, async () => answer)).toBeUndefined();
    expect(await askLauncher(folder, { do: 'kill', replica: 1 })).toEqual(answer);
    socket?.close();
    expect(await askLauncher(folder, { do: 'status' })).toBeUndefined();
    writeFileSync(path.join(folder, 'launcher.sock'), '');
    const next = await openControlSocket(folder, async () => answer);
    expect(next).toBeDefined();
    next?.close();
  });
});

describe('the log on the screen', () => {
  const view = logView(false, () => new Date(2026, 0, 1, 12, 0, 0));

  test('shows the text of a JSON line, with its reason and unknown fields', () => {
    const time = new Date(2026, 0, 1, 11, 59, 58).toISOString();
    const line = {
      level: 30,
      time,
      replica: 2,
      role: 'leader',
      ballot: '3.2',
      why: 'a quorum promised',
      msg: 'leads in ballot 3.2',
    };
    expect(view.ofReplica(2, JSON.stringify(line))).toBe(
      '11:59:58 replica 2  leads in ballot 3.2 (a quorum promised)',
    );
    expect(view.ofReplica(2, JSON.stringify({ ...line, slot: 7 }))).toMatch(/promised\) slot=7$/);
    expect(view.ofReplica(2, JSON.stringify({ ...line, note: 'a b=c' }))).toMatch(/note="a b=c"$/);
  });

  test('shows other lines unchanged, except for control characters', () => {
    expect(view.ofReplica(1, 'Error: \u001B[2Jboom')).toBe(
      '12:00:00 replica 1  Error: \\u001b[2Jboom',
    );
    expect(view.ofReplica(1, '{"msg":3}')).toBe('12:00:00 replica 1  {"msg":3}');
  });

  test('has colours only on request', () => {
    expect(logView(true).ofLauncher('a')).toContain('\u001B[1m');
    expect(view.ofLauncher('a')).toBe('12:00:00 cluster    a');
  });
});
