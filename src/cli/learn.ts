/** `synod learn`: opens, saves or prints the Paxos course, or runs a live demo. */
import { messageOf } from '../config/unknown-values.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import { guardOutput } from '../process/lost-output.ts';
import { UsageError } from '../dev/command-line.ts';
import { reportEarlyEnd } from '../dev/early-end.ts';
import { unreachable } from '../paxos/assert.ts';
import { openInBrowser } from '../course/terminal/browser.ts';
import { courseUrl, saveCourse } from '../course/terminal/course-file.ts';
import { runDemo } from '../dev/demos.ts';
import { HELP, type LearnRequest, readOptions } from '../course/terminal/options.ts';
import { playScript } from '../course/terminal/script-player.ts';
import { SYNOD } from '../dev/local-cluster/called-as.ts';

keepDebuggerClosed();
guardOutput();
reportEarlyEnd();

async function learn(request: LearnRequest): Promise<void> {
  switch (request.type) {
    case 'help':
      return console.log(HELP);
    case 'open':
      return open(courseUrl(request.fragment));
    case 'save':
      saveCourse(request);
      if (request.file === '-') return;
      return console.log(`Saved ${request.file}. It opens in a browser, and needs no network.`);
    case 'print':
      return console.log(playScript(request.script, request.language).text.trimEnd());
    case 'demo':
      return runDemo(request.name, request.data);
    default:
      return unreachable(request);
  }
}

async function open(url: URL): Promise<void> {
  const problem = await openInBrowser(url);
  if (problem === undefined) console.log(`Opening in your browser:\n  ${url.href}`);
  else {
    console.log(`No browser was opened: ${problem}. Open this address yourself:\n  ${url.href}`);
    console.log(`To read it on another computer: ${SYNOD} learn --save paxos.html`);
  }
  console.log(`All scenarios, and live demos such as lost-leader: ${SYNOD} learn --help`);
}

try {
  await learn(readOptions(process.argv.slice(2)));
} catch (error) {
  console.error(`synod: ${messageOf(error)}`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
