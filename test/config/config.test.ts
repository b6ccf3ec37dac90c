import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { settingsIn } from '../../src/config/flags.ts';
import { describeConfig, loadConfig, type LoadedConfig } from '../../src/config/config.ts';
import { consistentConfigSchema } from '../../src/config/setting-conflicts.ts';
import { configSchema } from '../../src/config/settings-schema.ts';
import { settingsOf } from '../../src/config/setting-sources.ts';
import { etcdAddressOf, etcdUrlOf } from '../../src/config/etcd-settings.ts';
import { openEtcdPortWarning } from '../../src/process/open-port.ts';
import { isPrivate } from '../../src/config/secret.ts';
import { encodingsOf } from '../support/encodings.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-config-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const MEMBERS = [1, 2, 3].map((id) => ({
  id,
  peerUrl: `http://127.0.0.1:76${id}1`,
  clientUrl: `http://127.0.0.1:76${id}0`,
}));
const GOOD = { replicaId: 1, dataDir: 'data/replica-1', members: MEMBERS };
const UNITS: Readonly<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  s: 1_000,
  min: 60_000,
  h: 3_600_000,
};
const CANARY = 'canary-canary-canary';

function write(name: string, content: string | Buffer, mode = 0o600): string {
  const file = path.join(folder, name);
  writeFileSync(file, content);
  chmodSync(file, mode);
  return file;
}

function loadFile(file: string): LoadedConfig {
  return loadConfig({ flags: settingsIn(['--config', file]), env: {} });
}

interface Given {
  readonly file?: unknown;
  readonly env?: Record<string, string>;
  readonly argv?: readonly string[];
}

function load({ file = GOOD, env = {}, argv = [] }: Given): LoadedConfig {
  const config = write('config.json', JSON.stringify(file));
  return loadConfig({ flags: settingsIn(['--config', config, ...argv]), env });
}

function accepted(given: Given) {
  const loaded = load(given);
  if (loaded.type !== 'config') throw new Error(JSON.stringify(loaded));
  return loaded;
}

function refused(given: Given): string {
  const loaded = load(given);
  if (loaded.type !== 'refused') throw new Error(`not refused: ${JSON.stringify(loaded)}`);
  return loaded.problems.join('\n');
}

describe('the etcd port', () => {
  const argv = ['--listen-etcd-port', '7602'];

  test('changes two defaults, but nothing that is given', () => {
    const { config } = accepted({ argv });
    expect([config.limits.valueBytes, config.timing.historyMs]).toEqual([1_572_864, 86_400_000]);
    const file = { ...GOOD, limits: { valueBytes: 1_048_576 } };
    const given = accepted({ argv, file, env: { SYNOD_TIMING_HISTORY_MS: '300000' } }).config;
    expect([given.limits.valueBytes, given.timing.historyMs]).toEqual([1_048_576, 300_000]);
  });

  test('has the host of the client port, unless another is given', () => {
    const { config } = accepted({ argv: [...argv, '--listen-client-host', '0.0.0.0'] });
    expect(etcdAddressOf(config)).toEqual({ host: '0.0.0.0', port: 7602 });
    expect(openEtcdPortWarning(config, true)?.text).toMatch(/the etcd port, 7602, without TLS/);
    expect(etcdUrlOf(config, 'http://[::1]:7600')).toBe('http://[::1]:7602');
    const other = accepted({ argv: [...argv, '--listen-etcd-url', 'https://nat:2379/'] }).config;
    expect(etcdUrlOf(other, 'http://a:7600')).toBe('https://nat:2379');
    expect(openEtcdPortWarning(other, false)).toBeUndefined();
  });

  test('needs a port of its own', () => {
    expect(refused({ argv: ['--listen-etcd-port', '7601'] })).toMatch(
      /7601 is already the peer port/,
    );
    expect(refused({ argv: ['--listen-etcd-host', '::'] })).toMatch(/listen.etcd.port.*is needed/);
  });
});

describe('sources', () => {
  test('flags win over variables, variables over the file, the file over the defaults', () => {
    const { config } = accepted({
      file: { ...GOOD, timing: { tickMs: 11, heartbeatMs: 61 }, log: { level: 'warn' } },
      env: { SYNOD_TIMING_HEARTBEAT_MS: '62', SYNOD_TIMING_TICK_MS: '12', OTHER: 'x' },
      argv: ['--timing-tick-ms', '13', '--listen-client-port=7700'],
    });
    expect(config.timing).toMatchObject({ tickMs: 13, heartbeatMs: 62, requestMs: 5000 });
    expect(config.log).toEqual({ level: 'warn', format: 'auto' });
    expect(config.listen.client).toEqual({ host: '127.0.0.1', port: 7700, open: false });
  });

  test('everything can come from variables, with the members as JSON', () => {
    const loaded = loadConfig({
      flags: [],
      env: {
        SYNOD_REPLICA_ID: '2',
        SYNOD_DATA_DIR: '/data',
        SYNOD_MEMBERS: JSON.stringify(MEMBERS),
      },
    });
    expect(loaded).toMatchObject({ type: 'config', config: { replicaId: 2, dataDir: '/data' } });
  });

  test('SYNOD_CONFIG names the file, and --config overrides it', () => {
    const file = write('other.json', JSON.stringify({ ...GOOD, replicaId: 3 }));
    expect(loadConfig({ flags: [], env: { SYNOD_CONFIG: file } })).toMatchObject({
      config: { replicaId: 3 },
    });
    expect(accepted({ env: { SYNOD_CONFIG: file } }).config.replicaId).toBe(1);
  });

  test('the files in config/ are three replicas of one cluster', () => {
    const loaded = [1, 2, 3].map((id) =>
      loadConfig({ flags: settingsIn(['--config', `config/replica-${id}.json`]), env: {} }),
    );
    const configs = loaded.map((one) => {
      if (one.type !== 'config') throw new Error(JSON.stringify(one));
      return one.config;
    });
    expect(configs.map((config) => config.replicaId)).toEqual([1, 2, 3]);
    expect(new Set(configs.map((config) => JSON.stringify(config.members))).size).toBe(1);
    for (const { replicaId, listen, members } of configs) {
      const self = members.find((member) => member.id === replicaId);
      expect(self?.clientUrl).toBe(`http://127.0.0.1:${listen.client.port}`);
      expect(self?.peerUrl).toBe(`http://127.0.0.1:${listen.peer.port}`);
    }
    expect(new Set(configs.map((config) => config.dataDir)).size).toBe(3);
  });

  test('--help lists every setting, and all names are different', () => {
    const settings = settingsOf(configSchema);
    const help = describeConfig();
    for (const { flag, variable } of settings) {
      expect(help).toContain(`  ${flag} (${variable})\n`);
    }
    expect(settings.filter(({ description }) => description === '')).toEqual([]);
    expect(new Set(settings.map(({ flag }) => flag)).size).toBe(settings.length);
    expect(loadConfig({ flags: settingsIn(['--help']), env: {} })).toEqual({ type: 'help' });
    expect(loadConfig({ flags: settingsIn(['--version']), env: {} })).toEqual({ type: 'version' });
  });

  test('the flag and the variable of every numeric setting take a number', () => {
    const leavesOf = (schema: z.core.JSONSchema._JSONSchema, name: string): string[] => {
      if (typeof schema === 'boolean') return [];
      if (schema.type === 'integer' || schema.type === 'number') return [name.slice(1)];
      return Object.entries(schema.properties ?? {}).flatMap(([key, field]) =>
        leavesOf(field, `${name}.${key}`),
      );
    };
    const numeric = leavesOf(z.toJSONSchema(configSchema, { io: 'input' }), '');
    const settings = settingsOf(configSchema).filter(({ kind }) => kind === 'number');
    expect(settings.map((setting) => setting.path.join('.'))).toEqual(numeric);
    for (const given of [
      { argv: ['--timing-state-flush-ms=250'] },
      { env: { SYNOD_TIMING_STATE_FLUSH_MS: '250' } },
    ]) {
      expect(accepted(given).config.timing.stateFlushMs).toBe(250);
    }
  });

  test('docs/guide/configuration.md has every setting, with its default, once', () => {
    const page = readFileSync('docs/guide/configuration.md', 'utf8');
    const rows = [...page.matchAll(/^\| `([\w.]+)` *\| (required|`[^`]+`)?(?: \((.+?)\))? *\|/gm)];
    const documented = rows.map(([, name, shown = '']) => `${name}: ${shown.replaceAll('`', '')}`);
    const required = ['replicaId', 'dataDir', 'members'];
    const settings = settingsOf(configSchema).map(({ path: names, defaultsTo }) => {
      const name = names.join('.');
      return `${name}: ${defaultsTo ?? (required.includes(name) ? 'required' : '')}`;
    });
    expect(documented.toSorted()).toEqual(settings.toSorted());
    // `1048576` (1 MiB)
    for (const [, name, shown = '', readable] of rows) {
      if (readable === undefined) continue;
      const [count, unit = ''] = readable.split(' ');
      expect([name, Number(count) * (UNITS[unit] ?? 0)]).toEqual([
        name,
        Number(shown.slice(1, -1)),
      ]);
    }
  });

  test.each([
    ['docs/guide/configuration.md', {}],
    ['docs/guide/tls.md', { replicaId: 1, dataDir: 'data' }],
  ])('the settings in %s are valid', (file, others) => {
    const page = readFileSync(file, 'utf8');
    const [, text = ''] = /^ *```json\n([^]*?)^ *```$/m.exec(page) ?? [];
    const settings = { ...JSON.parse(text), ...others };
    expect(consistentConfigSchema.safeParse(settings).error?.issues).toBeUndefined();
  });
});

describe('an invalid setting is refused by its name', () => {
  const member = (change: object) => [{ ...MEMBERS[0], ...change }, ...MEMBERS.slice(1)];
  const withMembers = (members: unknown) => ({ file: { ...GOOD, members } });

  test.each<[string, Given, RegExp]>([
    ['unknown key', { file: { ...GOOD, dataDirr: 'x' } }, /^dataDirr .*unknown setting/],
    [
      'unknown nested key',
      { file: { ...GOOD, timing: { tick: 1 } } },
      /^timing\.tick .*unknown setting/,
    ],
    [
      '__proto__',
      { file: JSON.parse('{"__proto__":{"a":1}}') },
      /^replicaId[^]*__proto__ .*unknown setting/,
    ],
    ['secret in the file', { file: { ...GOOD, secret: CANARY } }, /^secret .*unknown setting/],
    ['unknown variable', { env: { SYNOD_PORT: '1' } }, /^SYNOD_PORT: unknown setting/],
    ['unknown flag', { argv: ['--port', '1'] }, /^--port: unknown flag/],
    ['secret as a flag', { argv: ['--secret', CANARY] }, /^--secret: other users can read/],
    ['secret as a flag, with =', { argv: [`--secret=${CANARY}`] }, /^--secret: other users can/],
    ['a bare argument', { argv: [CANARY] }, /^arguments: only flags/],
    ['flag without value', { argv: ['--data-dir'] }, /^--data-dir: needs a value/],
    ['flag twice', { argv: ['--data-dir=a', '--data-dir=b'] }, /^--data-dir: is given twice/],
    ['missing', { file: { replicaId: 1 } }, /^dataDir .*is required\nmembers .*is required/],
    ['wrong type', { file: { ...GOOD, replicaId: '1' } }, /^replicaId .*must be a whole number/],
    ['no number', { argv: ['--replica-id', 'one'] }, /^replicaId \(from --replica-id\): .*number/],
    ['negative', { argv: ['--replica-id=-1'] }, /^replicaId \(from --replica-id\)/],
    [
      'zero',
      { env: { SYNOD_REPLICA_ID: '0' } },
      /^replicaId \(from SYNOD_REPLICA_ID\): must be at least 1/,
    ],
    ['hexadecimal', { env: { SYNOD_REPLICA_ID: '0x1' } }, /^replicaId \(from SYNOD_REPLICA_ID\)/],
    [
      'empty',
      { env: { SYNOD_DATA_DIR: '' } },
      /^dataDir \(from SYNOD_DATA_DIR\): must not be empty/,
    ],
    ['port 0', { argv: ['--listen-client-port=0'] }, /^listen\.client\.port .*must be at least 1/],
    [
      'port 70000',
      { argv: ['--listen-peer-port=70000'] },
      /^listen\.peer\.port .*must be at most 65535/,
    ],
    ['one port twice', { argv: ['--listen-peer-port=7600'] }, /^listen\.peer\.port.*client port/],
    ['1e999', { file: JSON.parse('{"replicaId":1e999}') }, /^replicaId /],
    ['float', { file: { ...GOOD, replicaId: 1.5 } }, /^replicaId .*must be a whole number/],
    ['members not JSON', { env: { SYNOD_MEMBERS: '1=a' } }, /^members \(from SYNOD_MEMBERS\)/],
    ['no members', withMembers([]), /^members .*must not be empty/],
    [
      'ten members',
      withMembers(Array.from({ length: 10 }, () => MEMBERS[0])),
      /^members .*must have at most 9 entries/,
    ],
    ['self missing', { argv: ['--replica-id=4'] }, /^members .*must include this replica, 4/],
    ['id twice', withMembers(member({ id: 2 })), /^members\.1\.id .*id 2 is used twice/],
    [
      'URL twice',
      withMembers(member({ peerUrl: MEMBERS[1]?.peerUrl })),
      /members\.1\.peerUrl.*twice/,
    ],
    ['URLs the same', withMembers(member({ peerUrl: MEMBERS[0]?.clientUrl })), /twice/],
    ['https', withMembers(member({ peerUrl: 'https://a:1' })), /^members\.0\.peerUrl .*http:/],
    ['file:', withMembers(member({ peerUrl: 'file:///etc' })), /^members\.0\.peerUrl .*http:/],
    ['no URL', withMembers(member({ clientUrl: 'a b' })), /^members\.0\.clientUrl .*must be a URL/],
    ['a path', withMembers(member({ clientUrl: 'http://a:1/b' })), /such as http:\/\/a:1/],
    ['credentials', withMembers(member({ clientUrl: 'http://u:p@a:1' })), /credentials/],
    [
      'unspecified',
      withMembers(member({ clientUrl: 'http://0.0.0.0:1' })),
      /not 0\.0\.0\.0: use the name/,
    ],
    ['metadata', withMembers(member({ peerUrl: 'http://169.254.169.254' })), /link-local/],
    ['unknown in member', withMembers(member({ port: 1 })), /^members\.0\.port .*unknown setting/],
    [
      'quorums apart',
      { file: { ...GOOD, quorums: { phase1: 1, phase2: 2 } } },
      /^quorums.*overlap/,
    ],
    ['quorum too large', { file: { ...GOOD, quorums: { phase1: 1, phase2: 4 } } }, /^quorums/],
    ['half a quorum', { argv: ['--quorums-phase1=2'] }, /^quorums.*both phase1 and phase2/],
    [
      'late heartbeat',
      { argv: ['--timing-heartbeat-ms=150'] },
      /^timing\.leaderTimeoutMs \(the default\)/,
    ],
    ['tick too long', { argv: ['--timing-tick-ms=100'] }, /^timing\.heartbeatMs/],
    ['value too large', { argv: ['--limits-value-bytes=9000000'] }, /^limits\.valueBytes/],
    ['lease, not a flag', { argv: ['--lease-reads=yes'] }, /^leaseReads \(from --lease-reads\): /],
    [
      'a drift that is too small to be seen',
      { argv: ['--lease-reads=true', '--timing-lease-drift-per-mille=5'] },
      /^timing\.leaseDriftPerMille .*pauses of 1\.5 ms/,
    ],
    ['no drift', { argv: ['--timing-lease-drift-per-mille=0'] }, /^timing\.leaseDriftPerMille/],
    [
      'no lease left',
      {
        argv: [
          '--lease-reads=true',
          '--timing-lease-drift-per-mille=200',
          '--timing-leader-timeout-ms=200',
        ],
      },
      /^timing\.leaseDriftPerMille .*80 ms, less than two heartbeats/,
    ],
    [
      'level',
      { argv: ['--log-level=loud'] },
      /^log\.level \(from --log-level\): must be one of trace, debug/,
    ],
    ['object expected', { file: { ...GOOD, timing: 3 }, argv: ['--timing-tick-ms=1'] }, /^timing/],
    ['a list', { file: [] }, /must contain a JSON object/],
    ['scalar', { file: 3 }, /must contain a JSON object/],
  ])('%s', (_name, given, problem) => {
    const problems = refused(given);
    expect(problems).toMatch(problem);
    expect(problems).not.toContain(CANARY);
  });

  test('a file that is missing or is not JSON is refused', () => {
    expect(loadFile(path.join(folder, 'none.json'))).toMatchObject({
      problems: [expect.stringContaining('ENOENT')],
    });
    expect(loadFile(write('text.json', 'replicaId: 1'))).toMatchObject({
      problems: [expect.stringContaining('is not JSON')],
    });
  });

  test('lease reads are off by default', () => {
    expect(accepted({}).config.leaseReads).toBe(false);
    expect(accepted({ env: { SYNOD_LEASE_READS: 'true' } }).config.leaseReads).toBe(true);
    expect(accepted({ file: { ...GOOD, leaseReads: true } }).config.leaseReads).toBe(true);
  });

  test('quorums that overlap are accepted', () => {
    const { config } = accepted({ file: { ...GOOD, quorums: { phase1: 3, phase2: 1 } } });
    expect(config.quorums).toEqual({ phase1: 3, phase2: 1 });
    expect(accepted({}).config.quorums).toEqual({});
  });
});

describe('the address to listen on', () => {
  test.each([
    ['[::1]', '::1'],
    ['::1', '::1'],
    ['Localhost', 'localhost'],
  ])('%s becomes %s', (written, host) => {
    const { config } = accepted({
      argv: ['--listen-client-host', written, '--listen-peer-host', written],
    });
    expect([config.listen.client.host, config.listen.peer.host]).toEqual([host, host]);
  });

  test.each(['127.0.0.1:7600', '[::1]:7600', 'http://localhost', 'a b', '[]'])(
    '%s is refused',
    (host) => {
      expect(refused({ argv: ['--listen-client-host', host] })).toMatch(
        /^listen\.client\.host \(from --listen-client-host\): must be a host name or an address without a port/,
      );
    },
  );

  test('every spelling of an address is stored in the same way, so that all replicas found the same cluster', () => {
    const members = [
      { id: 1, peerUrl: 'http://Node-1:7601/', clientUrl: 'https://kv.example:443' },
    ];
    expect(accepted({ file: { ...GOOD, members } }).config.members).toEqual([
      { id: 1, peerUrl: 'http://node-1:7601', clientUrl: 'https://kv.example' },
    ]);
  });
});

describe('the secret', () => {
  test('comes from a file that only its owner can read, without the line break', () => {
    const secretFile = write('secret', `${CANARY}\n`);
    expect(accepted({ argv: ['--secret-file', secretFile] }).secrets.secret).toEqual(
      Uint8Array.from(Buffer.from(CANARY)),
    );
    for (const mode of [0o640, 0o604, 0o620, 0o666]) {
      chmodSync(secretFile, mode);
      expect(refused({ argv: ['--secret-file', secretFile] })).toMatch(/secretFile.*chmod 600/);
    }
  });

  test.each<[string, { uid: number; gid: number; mode: number }, boolean]>([
    ['as Kubernetes mounts one with fsGroup', { uid: 0, gid: 2000, mode: 0o100440 }, true],
    ['on a volume with fsGroup', { uid: 0, gid: 2000, mode: 0o100660 }, true],
    ['readable by everybody', { uid: 0, gid: 2000, mode: 0o100444 }, false],
    ['writable by everybody', { uid: 0, gid: 2000, mode: 0o100442 }, false],
    ['of another user', { uid: 1000, gid: 2000, mode: 0o100440 }, false],
  ])('can be readable by a group if the file belongs to root: %s', (_name, stat, isTaken) => {
    expect(isPrivate(stat)).toBe(isTaken);
  });

  test('is the same from a file and from a variable, with or without line breaks at the end', () => {
    const expected = Uint8Array.from(Buffer.from(CANARY));
    for (const end of ['', '\n', '\r\n', '\n\n']) {
      const secretFile = write('secret', CANARY + end);
      expect(accepted({ argv: ['--secret-file', secretFile] }).secrets.secret).toEqual(expected);
      expect(accepted({ env: { SYNOD_SECRET: CANARY + end } }).secrets.secret).toEqual(expected);
    }
  });

  test('comes from SYNOD_SECRET, which overrides secretFile in the configuration file', () => {
    const secretFile = write('secret', 'another-another-another');
    const env = { SYNOD_SECRET: CANARY };
    const loaded = accepted({ file: { ...GOOD, secretFile }, env });
    expect(loaded.secrets.secret).toEqual(Uint8Array.from(Buffer.from(CANARY)));
    expect(JSON.stringify(loaded.config)).not.toContain(CANARY);
    expect(refused({ argv: ['--secret-file', secretFile], env })).toMatch(
      /SYNOD_SECRET is set too/,
    );
  });

  test('is refused if it is too short or missing, or if it is not a file, and is never repeated in the error', () => {
    const short = 'fifteen-bytes-x';
    expect(refused({ env: { SYNOD_SECRET: short } })).toMatch(/^SYNOD_SECRET: .*16 .*not 15$/);
    expect(refused({ env: { SYNOD_SECRET: '' } })).toMatch(/^SYNOD_SECRET: /);
    const file = write('short', short);
    expect(refused({ argv: ['--secret-file', file] })).toMatch(/^secretFile: .*not 15$/);
    expect(refused({ argv: ['--secret-file', file] })).not.toContain(short);
    expect(refused({ argv: ['--secret-file', path.join(folder, 'no')] })).toMatch(/ENOENT/);
    expect(refused({ argv: ['--secret-file', folder] })).toMatch(/^secretFile: /);
  });

  test('is required unless the peer port listens on a loopback address', () => {
    const env = { SYNOD_SECRET: CANARY };
    for (const host of ['0.0.0.0', '::', '10.0.0.1', 'replica-1', '127.0.0.1.example.com']) {
      const argv = ['--listen-peer-host', host];
      expect(refused({ argv })).toMatch(/^listen\.peer\.host: .*no secret/);
      expect(accepted({ argv, env }).config.listen.peer.host).toBe(host);
    }
    for (const host of ['127.0.0.1', '::1', 'localhost', '127.1.2.3']) {
      expect(accepted({ argv: ['--listen-peer-host', host] }).secrets.secret).toBeUndefined();
    }
    expect(accepted({ argv: ['--listen-client-host', '0.0.0.0'] }).secrets.secret).toBeUndefined();
  });
});

test('a secret file is taken as bytes, even if it looks like UTF-16', () => {
  for (const bytes of encodingsOf('canary-canary-canary')) {
    const { secrets } = accepted({ file: { ...GOOD, secretFile: write('bytes', bytes) } });
    expect(secrets.secret).toEqual(Uint8Array.from(bytes));
  }
});

describe('the admin token', () => {
  const TOKEN = 'canary+canary/canary==';

  test.each([
    ['\uFEFFfifteen-bytes-x', /must have .* not 15$/],
    [TOKEN, /wide has zero bytes, like UTF-16 without a byte order mark/],
  ])('is refused and not repeated if it is %j in UTF-16', (text, expected) => {
    const adminTokenFile = write('wide', Buffer.from(text, 'utf16le'));
    const problem = refused({ file: { ...GOOD, adminTokenFile } });
    expect(problem).toMatch(expected);
    expect(problem).not.toMatch(/canary|fifteen/);
  });

  test('comes from a file or from SYNOD_ADMIN_TOKEN, and there is none by default', () => {
    expect(accepted({}).adminToken).toBeUndefined();
    for (const text of [TOKEN, `${TOKEN}\n`, `${TOKEN}\r\n`].flatMap(encodingsOf)) {
      const adminTokenFile = write('admin', text);
      expect(accepted({ file: { ...GOOD, adminTokenFile } }).adminToken).toBe(TOKEN);
    }
    const loaded = accepted({ env: { SYNOD_ADMIN_TOKEN: `${TOKEN}\n` } });
    expect(loaded.adminToken).toBe(TOKEN);
    expect(JSON.stringify(loaded.config)).not.toContain(TOKEN);
  });

  test.each([
    ['too short', 'fifteen-bytes-x'],
    ['too short without the byte order mark', '\ufefffifteen-bytes-x'],
    ['empty', ''],
    ['two words', 'canary-canary canary-canary'],
    ['two lines', 'canary-canary-1\ncanary-canary-2'],
    ['not ASCII', 'canary-canary-canary-é'],
    ['too long in UTF-16', 'c\0'.repeat(5000)],
  ])('is refused and not repeated if it is %s', (_name, text) => {
    const file = write('wrong-admin', text);
    const problem = refused({ argv: ['--admin-token-file', file] });
    expect(problem).toMatch(/^adminTokenFile: .*wrong-admin: .*must have/);
    expect(problem).not.toMatch(/canary|fifteen/);
    const fromVariable = refused({ env: { SYNOD_ADMIN_TOKEN: text } });
    expect(fromVariable).toMatch(/^SYNOD_ADMIN_TOKEN: .*must have/);
    expect(fromVariable).not.toMatch(/canary|fifteen/);
  });

  test('is refused if others can read the file, or if it is given twice or as a flag', () => {
    const file = write('open-admin', TOKEN, 0o644);
    expect(refused({ argv: ['--admin-token-file', file] })).toMatch(/^adminTokenFile: .*chmod 600/);
    const env = { SYNOD_ADMIN_TOKEN: TOKEN };
    expect(refused({ argv: ['--admin-token-file', file], env })).toMatch(
      /^adminTokenFile.*SYNOD_ADMIN_TOKEN is set too/,
    );
    expect(refused({ argv: [`--admin-token=${TOKEN}`] })).toMatch(/^--admin-token: other users/);
  });
});

test('allowedHosts takes names with commas or as JSON, and says what is wrong with a URL', () => {
  const argv = ['--config', write('hosts.json', JSON.stringify(GOOD))];
  const loaded = (text: string) =>
    loadConfig({ flags: settingsIn(argv), env: { SYNOD_ALLOWED_HOSTS: text } });
  for (const text of ['A.example, *.b.example', '["a.example","*.b.example"]']) {
    expect(loaded(text)).toMatchObject({ config: { allowedHosts: ['a.example', '*.b.example'] } });
  }
  expect(loaded('https://a.example')).toMatchObject({
    problems: [expect.stringContaining('must be a name without scheme and port')],
  });
});

test('a flag that npm has kept for itself is not dropped', () => {
  const env = { npm_lifecycle_event: 'start', npm_config_admin_token_file: 'admin.token' };
  expect(refused({ env })).toContain('npm run start -- --admin-token-file');
});
