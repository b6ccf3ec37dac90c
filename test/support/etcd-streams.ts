/** Streams of the etcd port in JSON, for tests with real replicas. */
import { onTestFinished } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';

/** The lines of a JSON stream, which grow while it is open. */
export async function linesOf(
  replica: ReplicaProcess,
  path: string,
  body: object,
  headers: Record<string, string> = {},
): Promise<unknown[]> {
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const request = { method: 'POST', headers, body: JSON.stringify(body), signal: abort.signal };
  const response = await fetch(`${replica.etcdUrl}/v3${path}`, request);
  const lines: unknown[] = [];
  const read = async (): Promise<void> => {
    let rest = '';
    for await (const text of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const parts = (rest + text).split('\n');
      rest = parts.pop() ?? '';
      lines.push(...parts.map((part): unknown => JSON.parse(part)));
    }
  };
  read().catch((error: unknown) => lines.push(error));
  return lines;
}
