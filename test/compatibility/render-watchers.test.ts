/** Real Traefik and Prometheus follow what `synod render` writes, by their watches alone. */
import fs from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { sharedCluster } from '../support/cluster.ts';
import { startPrometheus, startTraefik, WITHOUT_WATCHERS } from '../support/file-watchers.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

type Texts = Readonly<Record<string, string>>;

const WAIT = { timeout: 30_000 };
/** Each step has a value for each of its files. One changes only a subfolder, one only removes. */
const STEPS: readonly Texts[] = [
  { a: 'v0', 'sub/b': 'v0' },
  { a: 'v1', 'sub/b': 'v1' },
  { a: 'v1', 'sub/b': 'v2' },
  { a: 'v1', 'sub/b': 'v2', c: 'v3', 'sub/d': 'v3' },
  { a: 'v1', 'sub/d': 'v3' },
  { a: 'v5', 'sub/d': 'v3', 'new/e': 'v5' },
];
/** Refuses the word "bad", but not before the test has made the file `go-on`. */
const CHECK = `if grep -rq bad "$1"; then
  echo checking; until [ -e go-on ]; do sleep 0.1; done; false; fi`;

const cluster = sharedCluster({ replicas: 1 });
let tests = 0;

/** Follows a prefix into the folder `watched`: as all of it, or as its file `all.ENDING`. */
async function follow(isFolder: boolean, ending: string, textOf: (step: Texts) => string) {
  const { clientUrl } = cluster().replica(1);
  const [cwd, store, prefix] = [temporaryFolder(), connect(clientUrl), `p${(tests += 1)}/`];
  onTestFinished(() => store.close());
  const [watched, synod] = [path.join(cwd, 'watched'), new SynodCommand([clientUrl])];
  fs.mkdirSync(watched);
  fs.writeFileSync(path.join(cwd, 'template'), `{{ "${prefix}all.${ending}" | key | raw }}`);
  const publish = async (step: Texts): Promise<void> => {
    const source = temporaryFolder();
    const files = isFolder
      ? Object.entries(step).map(([name, value]) => [name, { [name]: value }] as const)
      : [['all', step] as const];
    for (const [name, part] of files) {
      fs.mkdirSync(path.dirname(path.join(source, name)), { recursive: true });
      fs.writeFileSync(path.join(source, `${name}.${ending}`), textOf(part));
    }
    await synod.output('apply', source, '--prefix', prefix, '--prune', '--yes');
  };
  await publish(STEPS[0] ?? {});
  const to = isFolder ? ['watched/'] : [`watched/all.${ending}`, '--template', 'template'];
  const flags = ['--prefix', prefix, '--follow', '--check', CHECK, '--to', ...to];
  const render = synod.start(['render', ...flags], { cwd });
  await render.printed('wrote');
  /** While a bad change is checked, a file `later` makes the watcher read the folder again. */
  const refuse = async (meanwhile: () => Promise<void>): Promise<void> => {
    await publish({ ...STEPS.at(-1), refused: 'bad' });
    await render.printed('checking');
    fs.writeFileSync(path.join(watched, `later.${ending}`), textOf({ later: 'later' }));
    await meanwhile();
    fs.writeFileSync(path.join(cwd, 'go-on'), '');
    await render.printed('the check failed');
  };
  return { publish, refuse, watched };
}

const rulesOf = (step: Texts): Texts =>
  Object.fromEntries(
    Object.entries(step).map(([name, value]) => [path.basename(name), `Path(\`/${value}\`)`]),
  );

function routesOf(step: Texts): string {
  const routers = Object.entries(rulesOf(step)).map(([name, rule]) => [
    name,
    { rule, service: 'ping@internal' },
  ]);
  return JSON.stringify({ http: { routers: Object.fromEntries(routers) } });
}

test.for(['folder', 'file'])(
  'Traefik follows five changes of a %s, and never serves a refused one',
  { timeout: 120_000 },
  async (kind, { skip }) => {
    skip(...WITHOUT_WATCHERS);
    const { publish, refuse, watched } = await follow(kind === 'folder', 'yml', routesOf);
    const traefik = await startTraefik('directory', watched);
    const byName = await startTraefik(
      'filename',
      path.join(watched, kind === 'folder' ? 'a.yml' : 'all.yml'),
    );
    for (const step of STEPS) {
      await publish(step);
      await expect.poll(() => traefik.rules(), WAIT).toEqual(rulesOf(step));
      await expect.poll(() => byName.rules(), WAIT).toMatchObject(rulesOf({ a: step['a'] ?? '' }));
    }
    const statusOf = async (name: string) => (await fetch(`${traefik.url}/${name}`)).status;
    await refuse(async () => {
      await expect.poll(() => statusOf('later'), WAIT).toBe(200);
      expect(await statusOf('bad')).toBe(404);
    });
    expect(await statusOf('bad')).toBe(404);
  },
);

test.for(['folder', 'file'])(
  'Prometheus follows five changes of a %s, and never scrapes a refused target',
  { timeout: 120_000 },
  async (kind, { skip }) => {
    skip(...WITHOUT_WATCHERS);
    const [[port], scraped] = [await freePorts(1), new Set<string | undefined>()];
    const server = createServer((request, response) => {
      scraped.add(request.url);
      response.setHeader('content-type', 'text/plain').end();
    }).listen(port, '127.0.0.1');
    onTestFinished(() => void server.close());
    const targetsOf = (step: Texts): string =>
      JSON.stringify(
        Object.entries(step).map(([name, value]) => ({
          targets: [`127.0.0.1:${port}`],
          labels: { name, value, __metrics_path__: `/${value}` },
        })),
      );
    const { publish, refuse, watched } = await follow(kind === 'folder', 'json', targetsOf);
    const folders = kind === 'folder' ? [watched, `${watched}/sub`] : [watched];
    const prometheus = await startPrometheus(...folders.map((one) => `${one}/*.json`));
    const found = async () =>
      (await prometheus.targets()).map(({ name, value }) => `${name} ${value}`).toSorted();
    for (const step of STEPS) {
      await publish(step);
      const expected = Object.entries(step)
        .filter(([name]) => kind === 'file' || !name.startsWith('new/'))
        .map((entry) => entry.join(' '));
      await expect.poll(found, WAIT).toEqual(expected.toSorted());
    }
    await refuse(async () => {
      await expect.poll(() => scraped.has('/later'), WAIT).toBe(true);
      expect(await found()).not.toContain('refused bad');
    });
    expect(scraped).not.toContain('/bad');
  },
);
