/**
 * Follows the tutorial as a reader does, with other ports and folders. Its `js` block is the shop,
 * and each `sh` block is followed by a `text` block with lines that it must print.
 *
 *   sh            ends with status 0
 *   sh refused    ends with the status of a condition that did not hold
 *   sh live       reads mirrors, which may be a moment behind, so it is repeated until they agree
 *   sh terminal   keeps running
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { type Ended, freeBasePort, makeFolder, runProgram } from '../processes/launcher.ts';

const STEP = /^```sh ?(.*)\n([^`]*)\n```\n\n```text\n([^`]*)\n```$/gm;
const WAIT = { timeout: 60_000 };
const STATUS: Readonly<Record<string, number | null>> = {
  '': 0,
  refused: 4,
  live: 0,
  terminal: null,
};

const page = readFileSync('docs/guide/tutorial.md', 'utf8');
const steps = [...page.matchAll(STEP)].map(([, label = '', script = '', shown = '']) => ({
  label,
  script,
  shown: patternOf(shown),
}));

/** What cleans up after the last step, in reverse order. */
const ends: (() => Promise<void> | void)[] = [];
const whenOver = (end: (typeof ends)[number]): void => void ends.unshift(end);

/** Matches these whole lines in this order, whatever the width of their columns. */
function patternOf(shown: string): RegExp {
  const lines = shown.split('\n').map((line) =>
    line
      .replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')
      .replaceAll(/ +/g, '[ \\t]+')
      .replaceAll('…', '.+'),
  );
  return new RegExp(lines.map((line) => `^ *${line}$`).join('[^]+'), 'm');
}

/** Returns a function that gives the output so far. The tutorial ends with Ctrl-C. */
function openTerminal(script: string, env: NodeJS.ProcessEnv): () => Promise<Ended> {
  const child = spawn('sh', ['-euc', script], { detached: true, env });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  const ended = new Promise((resolve) => child.once('close', resolve));
  whenOver(async () => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGINT');
    await ended;
  });
  return async () => ({ output, status: child.exitCode });
}

/** Saves the shop, and returns what stands in for the reader's machine. */
async function prepareMachine() {
  const data = makeFolder(whenOver);
  const folder = path.dirname(data);
  mkdirSync(path.join(folder, 'node_modules'));
  symlinkSync(path.resolve('.'), path.join(folder, 'node_modules', 'synod'));
  writeFileSync(path.join(folder, 'shop.mjs'), /^```js\n([^]*?)^```$/m.exec(page)?.[1] ?? '');
  const port = await freeBasePort();
  const shopPorts = await freePorts(2);
  const env = {
    ...process.env,
    NO_COLOR: '1',
    // npx remembers in its cache whether a folder had been built when it was first used there.
    npm_config_cache: path.join(folder, 'npm'),
    SYNOD_ENDPOINTS: [0, 10, 20].map((more) => `http://127.0.0.1:${port + more}`).join(),
  };
  const here = (script: string): string =>
    script
      .replaceAll(/\b800([12])\b/g, (_, copy) => String(shopPorts[Number(copy) - 1]))
      .replace('npm ci\nnpm run cluster', `npm run cluster -- --data ${data} --port ${port}`)
      .replace(/^npx synod fault .*/, `$& --data ${data}`)
      .replace('shop.mjs', path.join(folder, 'shop.mjs'));
  return { env, here };
}

test('every block of the tutorial is the shop, a command or its output', () => {
  expect(page.match(/^```/gm)).toHaveLength(2 * (1 + 2 * steps.length));
});

describe('the tutorial prints what the page shows', () => {
  const hasCurl = spawnSync('curl', ['--version']).status === 0;
  let machine: Awaited<ReturnType<typeof prepareMachine>>;
  let revision = '';
  let done = 0;
  beforeAll(async () => {
    machine = await prepareMachine();
  });
  afterAll(async () => {
    for (const end of ends) await end();
  });

  const numbered = steps.map((step, at) => ({ ...step, number: at + 1 }));
  test.for(numbered)('step $number', async ({ label, number, script, shown }, { skip }) => {
    skip(!hasCurl, 'curl is missing');
    expect(done, 'the steps before this one').toBe(number - 1);
    const { env, here } = machine;
    const typed = here(script).replace('REVISION', revision);
    const look =
      label === 'terminal'
        ? openTerminal(typed, env)
        : () => runProgram('sh', ['-euc', typed], env);
    const check = async (): Promise<string> => {
      const { output, status } = await look();
      expect({ script, output, status }).toEqual({
        script,
        output: expect.stringMatching(shown),
        status: STATUS[label],
      });
      return output;
    };
    const output = await (['terminal', 'live'].includes(label) ? vi.waitFor(check, WAIT) : check());
    if (script.includes('history')) revision = /^\d+/m.exec(output)?.[0] ?? '';
    done = number;
  });
});
