/** Follows "A repository of many services" of docs/guide/config-files.md, on a cluster from `init`. */
import fs from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { initCluster } from '../commands/initialized-cluster.ts';
import { findProgram, outputOf } from '../harness/compatibility/programs.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { startPrometheus, startTraefik, WITHOUT_WATCHERS } from '../support/file-watchers.ts';
import { blocksOf } from '../support/machines.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';

const ENVIRONMENTS = ['dev', 'staging', 'prod'];
const SERVICES = ['web', ...Array.from({ length: 19 }, (_, at) => `service-${at}`)];
const WAIT = { timeout: 30_000 };

const DEFAULTS = `debug: false
country: "no"
zip: "010"
ratio: 1.10
proxy: null
zones: [a, b] # two of them
db: {host: shared, pool: 5}
`;

const serviceOf = (name: string, at: number, version: number): string => `
limits: &limits {cpu: 0.5, retries: ${version}}
worker: {<<: *limits, cpu: 2}
debug: ${at % 2 === 0}
id: 92233720368547758${String(at).padStart(2, '0')}
port: "${8000 + at}"
db: {host: ${name}.db}
motd: |
  It's "${name}".
`;

const ROUTES = `http:
  routers:
{%- assign routes = "./routes/" | list %}
{%- for route in routes %}
    {{ route.name }}: {rule: {{ route.value | json }}, service: ping@internal}
{%- endfor %}
`;

/** Python's own reading of the sources, with the defaults below each service. */
const PYTHON = `import glob, json, os, sys, yaml
def load(name):
    return (json.load if name.endswith('.json') else yaml.safe_load)(open(name))
def merged(below, above):
    if not isinstance(below, dict): return above
    return {**below, **{name: merged(below.get(name), value) for name, value in above.items()}}
def text(value): return json.dumps(value, sort_keys=True)
os.chdir(sys.argv[1])
defaults = load('repo/defaults.yaml')
equal = 0
for name in glob.glob('repo/*/web.yaml') + glob.glob('repo/*/service-*'):
    environment, service = os.path.splitext(name)[0].split('/')[1:]
    for output in ['all.json', 'all.yaml']:
        assert text(load(output)[environment][service]) == text(load(name)), (name, output)
    equal += 1
assert text(load('web.json')) == text(merged(defaults, load('repo/prod/web.yaml')))
print(equal)`;

test('a repository moves in, programs follow five commits, and one undo takes one back', async ({
  skip,
}) => {
  skip(...WITHOUT_WATCHERS);
  skip(findProgram('yq') === undefined, 'yq, which brings PyYAML, is not installed');
  const cwd = temporaryFolder();
  const cluster = await initCluster(cwd);
  onTestFinished(() => cluster.close());
  cluster.heal();
  const store = cluster.admin();
  onTestFinished(() => store.close());
  const stored = async () => (await store.kv.range({ prefix: '' }, { limit: 10_000 })).items;
  await eventually(async () => (await stored()).length === 0, 'the cluster to start');

  const synod = new SynodCommand([], { XDG_CONFIG_HOME: cwd, SYNOD_ENDPOINTS: undefined });
  const start = (line: string) => synod.start(line.replaceAll("'", '').split(' '), { cwd });
  const run = async (line: string, status = 0): Promise<string> => {
    const ended = await start(line).ended;
    expect(ended).toMatchObject({ status });
    return ended.stdout;
  };
  const at = (name: string): string => path.join(cwd, name);
  const write = (name: string, content: string): void => {
    fs.mkdirSync(path.dirname(at(name)), { recursive: true });
    fs.writeFileSync(at(name), content);
  };
  const target = `127.0.0.1:${(await freePorts(1)).join()}`;
  const [block = ''] = blocksOf('config-files', 'repository');
  const [diff = '', apply = '', render = ''] = block
    .replaceAll(/^synod | \|\|.*/gm, '')
    .split('\n');
  const commit = async (version: number): Promise<number> => {
    for (const environment of ENVIRONMENTS)
      for (const [number, name] of SERVICES.slice(0, -1).entries())
        write(`repo/${environment}/${name}.yaml`, serviceOf(name, number, version));
    write('repo/edge.yaml', `routes:\n  v${version}: Path(\`/v${version}\`)\n`);
    const labels = { version: `v${version}` };
    write('repo/targets/web.json', JSON.stringify([{ targets: [target], labels }]));
    return Number(/^ok\t.*revision (\d+)$/m.exec(await run(apply))?.[1]);
  };

  write('repo/README.md', '# Our settings\n');
  write('repo/defaults.yaml', DEFAULTS);
  write('repo/prod/ca.pem', cluster.ca);
  for (const environment of ENVIRONMENTS)
    write(`repo/${environment}/${SERVICES.at(-1)}.json`, '{"on": false, "ports": [80, "443"]}');
  await run(diff, 9);
  const first = await commit(0);
  await run(diff);
  const items = await stored();
  expect(items.length).toBeGreaterThan(500);
  expect(new Set(items.map(({ revision }) => revision))).toEqual(new Set([first]));
  expect(items.filter(({ key }) => key?.includes('README'))).toEqual([]);

  for (const line of [render, 'render conf/prod/ca.pem --to ca.pem']) await run(line);
  for (const name of ['all.json', 'all.yaml']) await run(`render --prefix conf/ --to ${name}`);
  expect(await outputOf('/usr/bin/python3', ['-c', PYTHON, cwd])).toBe('60\n');
  expect(fs.readFileSync(at('ca.pem'), 'utf8')).toBe(cluster.ca);

  write('templates/routes.yaml.liquid', ROUTES);
  for (const line of [
    'render --prefix conf/edge/ --template templates --to routes',
    'render --prefix conf/targets/ --format folder --to targets',
  ]) {
    await run(line);
    start(`${line} --follow`);
  }
  const traefik = await startTraefik('directory', at('routes'));
  const prometheus = await startPrometheus(at('targets/*.json'));
  const bothHave = async (name: string): Promise<void> => {
    await expect.poll(() => traefik.rules(), WAIT).toEqual({ [name]: `Path(\`/${name}\`)` });
    await expect.poll(() => prometheus.targets(), WAIT).toMatchObject([{ version: name }]);
    expect((await fetch(`${traefik.url}/${name}`)).status).toBe(200);
  };
  const contents = async () =>
    (await stored()).map(({ contentType, key, value }) => [key, value, contentType]);
  await bothHave('v0');
  let before = await contents();
  for (let version = 1; version <= 5; version += 1) {
    before = await contents();
    expect(await commit(version)).toBe(first + version);
    await bothHave(`v${version}`);
  }

  expect(await run(`undo ${first + 5} --yes`)).toContain(`revision ${first + 6}\n`);
  expect(await contents()).toEqual(before);
  await bothHave('v4');
}, 240_000);
