/**
 * Loaded into a replica with `node --import turn-probe.js?file=...`: keeps writing the longest turn
 * of its event loop to this file. It measures the CPU time of the main thread, so other
 * processes on the machine do not count. Linux only.
 */
import { appendFileSync, readFileSync } from 'node:fs';

const SAMPLE_MS = 2;
const WRITE_MS = 50;
const NS_PER_MS = 1_000_000;

function clusterCpuMs(): number {
  const [runNs] = readFileSync('/proc/self/schedstat', 'latin1').split(' ');
  return Number(runNs) / NS_PER_MS;
}

const file = new URL(import.meta.url).searchParams.get('file');
if (file === null) throw new Error('turn-probe: no file is named');
let lastMs = clusterCpuMs();
let longestMs = 0;
setInterval(() => {
  const nowMs = clusterCpuMs();
  longestMs = Math.max(longestMs, nowMs - lastMs);
  lastMs = nowMs;
}, SAMPLE_MS).unref();
setInterval(() => {
  appendFileSync(file, `${Date.now()} ${longestMs.toFixed(1)}\n`);
  longestMs = 0;
}, WRITE_MS).unref();
