/** Runs the commands of a guide, with the built command in place of an installed one. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { runProgram } from '../processes/launcher.ts';
import { MAIN } from '../processes/synod-command.ts';

const PAGE = 'docs/guide/cli.md';
/** A file and not a function, so that commands run by `synod` find it too. */
const INSTALL = `
mkdir bin
printf '#!/bin/sh\\nexec "%s" "%s" "$@"\\n' '${process.execPath}' '${MAIN}' > bin/synod
chmod +x bin/synod
PATH="$PWD/bin:$PATH"
set -x
`;

/** Runs all blocks with this label in one shell, and returns what they printed. */
export async function runPage(
  label: string,
  variables: NodeJS.ProcessEnv,
  page = PAGE,
): Promise<string> {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-docs-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const blocks = readFileSync(page, 'utf8').matchAll(/^```sh (\w+)\n([^]*?)^```$/gm);
  const texts = [...blocks].flatMap(([, name, text = '']) => (name === label ? [text] : []));
  expect(texts.length).toBeGreaterThan(0);
  const script = `cd ${folder}${INSTALL}${texts.join('\n')}`;
  const { output, status } = await runProgram('sh', ['-euc', script], {
    ...process.env,
    ...variables,
  });
  expect({ status, output }).toMatchObject({ status: 0 });
  return output;
}
