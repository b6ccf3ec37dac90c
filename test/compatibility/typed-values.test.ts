/** Python and yq read rendered JSON and YAML as they read the source. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { findProgram, outputOf } from '../harness/compatibility/programs.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { sharedCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { JSON_SOURCE, YAML_SOURCE } from '../support/typed-sources.ts';

const cluster = sharedCluster({ replicas: 1 });

/** Compared as text, since Python takes `1`, `1.0` and `True` for equal. */
const PYTHON = `import json, sys, yaml
load = json.load if sys.argv[1].endswith('json') else yaml.safe_load
print(json.dumps(load(open(sys.argv[1], encoding='utf-8')), sort_keys=True))`;

test.for([
  ['in.json', JSON_SOURCE],
  ['in.yaml', YAML_SOURCE],
] as const)('what is rendered from %s equals it', async ([name, text], { skip }) => {
  // Debian's yq brings PyYAML for Debian's Python.
  const yq = findProgram('yq') ?? skip('yq is not installed: run scripts/fetch-tools yq');
  const cwd = temporaryFolder();
  const command = new SynodCommand([cluster().replica(1).clientUrl]);
  const read = async (file: string): Promise<unknown> => [
    await outputOf('/usr/bin/python3', ['-c', PYTHON, path.join(cwd, file)]),
    JSON.parse(await outputOf(yq, ['.', path.join(cwd, file)])),
  ];
  writeFileSync(path.join(cwd, name), text);
  await command.output('apply', path.join(cwd, name), '--prefix', `${name}/`);
  for (const file of ['out.json', 'out.yaml']) {
    await command.output('render', '--prefix', `${name}/`, '--to', path.join(cwd, file));
    expect(await read(file)).toEqual(await read(name));
  }
});
