/** Tests the user's code in a fresh sandbox (`sandbox/frame.ts`), which is killed if it hangs. */
import { ENDLESS, RUN_SECONDS, TEST_SECONDS, TOO_SLOW } from '../../course/labs/limits.ts';
import type { Job, Report } from './sandbox/messages.ts';

/** The sandbox frame and its worker script, injected by `scripts/bundle-ui.mjs`. */
declare const LAB_SANDBOX: { readonly src: string; readonly srcdoc: string };
declare const LAB_WORKER: string;

const START_SECONDS = 10;

export type TestState = Report | { readonly type: 'notStarted' };

/** Starts a lab test, and returns a cancel function. Every state except `running` is final. */
export function startTest(job: Job, onState: (state: TestState) => void): () => void {
  const frame = document.createElement('iframe');
  const { port1: reports, port2 } = new MessageChannel();
  const after = (seconds: number, state: TestState) =>
    setTimeout(() => take(state), seconds * 1_000);
  let silence = after(START_SECONDS, { type: 'notStarted' });
  const limit = after(TEST_SECONDS, { type: 'failed', failure: { text: TOO_SLOW } });

  function end(): void {
    clearTimeout(silence);
    clearTimeout(limit);
    reports.close();
    frame.remove();
  }

  function take(state: TestState): void {
    clearTimeout(silence);
    if (state.type !== 'running') end();
    else silence = after(RUN_SECONDS, { type: 'failed', failure: { text: ENDLESS } });
    onState(state);
  }

  reports.addEventListener('message', ({ data }: MessageEvent<Report>) => take(data));
  reports.start();
  frame.setAttribute('sandbox', 'allow-scripts');
  frame.hidden = true;
  // Use `srcdoc` only in the offline file: it would inherit a replica's CSP, blocking the script.
  const { src, srcdoc } = LAB_SANDBOX;
  const isOneFile = document.querySelector('script[data-file]') !== null;
  Object.assign(frame, isOneFile ? { srcdoc } : { src });
  // The target origin must be '*', because a sandboxed frame has an opaque origin.
  const send = (): void =>
    frame.contentWindow?.postMessage({ job, worker: LAB_WORKER }, '*', [port2]);
  frame.addEventListener('load', send, { once: true });
  document.body.append(frame);
  onState({ type: 'running', runs: 0 });
  return end;
}
