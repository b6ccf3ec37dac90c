/** The programs that read `.env` files all get the stored values from a rendered one, and no others. */
import { realpathSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { findProgram, outputOf } from '../harness/compatibility/programs.ts';
import { anyValue, envFileOf, isWritten, ORDINARY_VALUES } from '../support/env-values.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const Variables = z.record(z.string(), z.string());
const Project = z.object({ services: z.object({ app: z.object({ environment: Variables }) }) });
const PRINT = 'JSON.stringify(process.env)';

/** The name of a reader, the program that it needs, and what it finds in a file. */
type Reader = readonly [string, string, (program: string, file: string) => Promise<unknown>];

const inShell: Reader[2] = (shell, file) =>
  jsonOf(shell, '-c', 'set -a; . "$0"; "$@"', file, process.execPath, '-p', PRINT);

const READERS: readonly Reader[] = [
  ['node --env-file', 'node', (node, file) => jsonOf(node, `--env-file=${file}`, '-p', PRINT)],
  [
    'dotenv',
    'node',
    (node, file) =>
      jsonOf(
        node,
        '-p',
        'JSON.stringify(require("dotenv").parse(fs.readFileSync(process.argv[1])))',
        file,
      ),
  ],
  [
    'python-dotenv',
    'dotenv',
    (dotenv, file) =>
      jsonOf(
        path.join(path.dirname(realpathSync(dotenv)), 'python3'),
        '-c',
        'import dotenv, json, sys; print(json.dumps(dotenv.dotenv_values(sys.argv[1])))',
        file,
      ),
  ],
  ['sh', 'sh', inShell],
  ['bash', 'bash', inShell],
  [
    'Compose',
    'docker-compose',
    async (compose, file) => {
      writeFileSync(`${file}.yaml`, `services: {app: {image: none, env_file: "${file}"}}`);
      const json = await jsonOf(
        compose,
        '-p',
        'a',
        '-f',
        `${file}.yaml`,
        'config',
        '--format',
        'json',
      );
      // It prints a Compose file, in which `$$` stands for `$`.
      const variables = Object.entries(Project.parse(json).services.app.environment);
      return Object.fromEntries(
        variables.map(([name, text]) => [name, text.split('$$').join('$')]),
      );
    },
  ],
];

async function jsonOf(program: string, ...args: readonly string[]): Promise<unknown> {
  return JSON.parse(await outputOf(program, args));
}

test.for(READERS)('%s reads what render writes', async ([, name, read], { skip }) => {
  const program = findProgram(name) ?? skip(`${name} is not installed`);
  const file = path.join(temporaryFolder(), 'app.env');
  const variablesIn = async (variables: Readonly<Record<string, string>>) => {
    writeFileSync(file, envFileOf(variables));
    return Variables.parse(await read(program, file));
  };
  const values = [...ORDINARY_VALUES, ...fc.sample(anyValue, 5_000).filter(isWritten)];
  const variables = Object.fromEntries(values.map((value, at) => [`V${at}`, value]));
  const inherited = await variablesIn({ V0: 'first' });
  expect(await variablesIn(variables)).toEqual({ ...inherited, ...variables });
});
