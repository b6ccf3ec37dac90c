/** The rows of input-growth.ts. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { folderSource } from '../../src/cli/config/folder-source.ts';
import type { SettingsFormat } from '../../src/cli/config/formats.ts';
import { fileEntries } from '../../src/cli/config/settings-file.ts';
import { Output } from '../../src/cli/output.ts';
import { RENDERS } from './growth-renders.ts';

export interface Input {
  /** What there are `usual` of. */
  readonly what: string;
  readonly usual: number;
  /** Makes an input with `count` of them, and returns the work to measure. */
  readonly prepare: (count: number) => () => unknown;
}

const BASE = 'base: &base\n  timeout: 30s\n  retries: 3\n  zones: [a, b]\n';

export const INPUTS: readonly Input[] = [
  file('services in JSON', 'json', (count) => {
    const services = each(count, (at) => `"s${at}": {"port": ${at}, "zones": ["a", "b"]},\n`);
    return `{\n${services}}`;
  }),
  file('services in YAML', 'yaml', (count) =>
    each(count, (at) => `s${at}:\n  port: ${at}\n  zones: [a, b]\n`),
  ),
  file(
    'services in YAML with aliases',
    'yaml',
    (count) => BASE + each(count, (at) => `s${at}:\n  <<: *base\n  port: ${at}\n`),
  ),
  file('variables in .env', 'env', (count) => each(count, (at) => `V${at}="a ${at}" # why\n`)),
  { what: 'YAML files in a folder, with --expand', usual: 200, prepare: tree },
  ...RENDERS,
];

function file(what: string, format: SettingsFormat, textOf: (count: number) => string): Input {
  const prepare: Input['prepare'] = (count) => {
    const bytes = Buffer.from(textOf(count));
    return () => fileEntries(what, format, bytes);
  };
  return { what, usual: 1_000, prepare };
}

function tree(count: number): () => unknown {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-bench-'));
  process.once('exit', () => rmSync(folder, { recursive: true }));
  for (let at = 0; at < count; at += 1) {
    const environment = path.join(folder, `e${at % 10}`);
    mkdirSync(environment, { recursive: true });
    writeFileSync(path.join(environment, `s${at}.yaml`), `${BASE}web:\n  <<: *base\n`);
  }
  const out = new Output(process.stdout, process.stderr, {});
  return () => folderSource(folder, 'app/', { expand: true }, out);
}

function each(count: number, textOf: (at: number) => string): string {
  return Array.from({ length: count }, (_, at) => textOf(at)).join('');
}
