/** `npm run pictures`: makes the pictures of both READMEs from the product. */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Browser, chromium, type Page } from 'playwright-core';
import type { Language } from '../src/course/engine/words.ts';
import { type Cluster, connect, startCluster } from '../src/embed/server.ts';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { findBrowser } from '../test/harness/processes/find-browser.ts';
import { filmCluster } from './pictures/animation.ts';
import { publish } from './bench/performance-page.ts';

const LANGUAGES = ['en', 'zh-CN'] as const;
/** The charts of the overview show a minute. */
const LOAD_SECONDS = 60;

const command = scriptCommand(
  'npm run pictures --',
  'Writes the pictures of the READMEs to docs/pictures: an animation of the course, the overview of ' +
    "a real cluster, and the comparison's chart of the saved benchmark run. That run also fills the tables of " +
    'the READMEs and docs/guide/performance.md. It needs Chromium on the PATH, and a Chinese font.',
  'Exit status: 0 if they were written, 1 if not, 2 if an option is wrong.',
);

function save(name: string, language: Language, content: string | Uint8Array): void {
  const file = `docs/pictures/${language === 'en' ? name : name.replace('.', '.zh-CN.')}`;
  writeFileSync(file, content);
  console.log(`${file}: ${Math.round(Buffer.byteLength(content) / 1000)} kB`);
}

async function openTab(browser: Browser, locale: Language): Promise<Page> {
  return browser.newPage({ locale, colorScheme: 'light', viewport: { width: 1280, height: 830 } });
}

/** Writes and reads in slow waves. */
async function keepBusy(cluster: Cluster, signal: AbortSignal): Promise<void> {
  const leader = await cluster.leader();
  const client = connect(cluster.endpoints.slice(leader - 1, leader));
  for (let round = 0; !signal.aborted; round += 1) {
    const calls = Array.from({ length: Math.round(14 + 6 * Math.sin(round / 40)) }, (_, at) => {
      const key = `services/web/${(round * 20 + at) % 5000}`;
      return at % 3 === 0 ? client.put(key, JSON.stringify({ round })) : client.get(key);
    });
    await Promise.all([...calls, sleep(50)]);
  }
}

async function shoot(browser: Browser, cluster: Cluster): Promise<void> {
  const [url = ''] = cluster.endpoints;
  const load = new AbortController();
  const busy = keepBusy(cluster, load.signal);
  await sleep(LOAD_SECONDS * 1000);
  for (const language of LANGUAGES) {
    const tab = await openTab(browser, language);
    await tab.goto(`${url}/ui/`);
    await tab.locator('.cluster-canvas canvas').first().waitFor();
    await tab.locator('.cluster-unknown').first().waitFor({ state: 'detached' });
    save('console.png', language, await tab.screenshot());
    await tab.close();
  }
  load.abort();
  await busy;
  for (const language of LANGUAGES) {
    save('cluster.gif', language, await filmCluster(await openTab(browser, language), url));
  }
}

await runProgram('pictures', async () => {
  parseCommandLine(command, process.argv.slice(2));
  publish();
  const executablePath = findBrowser();
  if (executablePath === undefined)
    throw new Error('there is no Chromium on the PATH. Install it.');
  const cluster = await startCluster({ replicas: 3 });
  const browser = await chromium.launch({ executablePath });
  try {
    await shoot(browser, cluster);
  } finally {
    await Promise.all([browser.close(), cluster.close()]);
  }
  return 0;
});
