/** Opens a local page in the user's browser. */
import { spawn } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';

/** A browser that has not failed within this time counts as started, since it may never exit. */
const START_MS = 2_000;

/** Opens `url` in a browser. Resolves to `undefined` on success, or to the reason for failure. */
export async function openInBrowser(url: URL): Promise<string | undefined> {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY } = process.env;
  if (BROWSER === 'none') return 'BROWSER is "none"';
  if (BROWSER) return start(BROWSER, [url.href]);
  if (process.platform === 'darwin') return start('open', [withoutFragment(url)]);
  if (process.platform === 'win32') {
    return start('rundll32', ['url.dll,FileProtocolHandler', withoutFragment(url)]);
  }
  if (!DISPLAY && !WAYLAND_DISPLAY) return 'this terminal has no display';
  return start('xdg-open', [withoutFragment(url)]);
}

/** OS launchers drop the fragment of a file URL, so give them a temporary page that redirects. */
function withoutFragment(url: URL): string {
  if (url.hash === '') return url.href;
  const file = path.join(mkdtempSync(path.join(tmpdir(), 'synod-learn-')), 'open.html');
  writeFileSync(file, `<!doctype html><script>location.replace(${JSON.stringify(url)})</script>\n`);
  return pathToFileURL(file).href;
}

function start(program: string, args: readonly string[]): Promise<string | undefined> {
  const child = spawn(program, args, { detached: true, stdio: 'ignore' });
  child.unref();
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(undefined), START_MS);
    const end = (problem: string | undefined): void => {
      clearTimeout(timer);
      resolve(problem);
    };
    child.once('error', () => end(`${program} cannot be started`));
    child.once('exit', (status) => end(status === 0 ? undefined : `${program} failed`));
  });
}
