/** The authors and notes in the plan of an undo, where a real replica cannot provoke the case. */
import { expect, test } from 'vitest';
import { collect } from '../../src/backup/stores/object-store.ts';
import { UndoneRevisions } from '../../src/cli/keys/undo/undone-revisions.ts';
import { Output } from '../../src/cli/output.ts';
import { connect } from '../../src/client/client.ts';
import { undoSteps } from '../../src/client/undo.ts';

test('a plan that breaks off and is requested again names each revision once', async () => {
  const streams = [[1], [1, 2]].map((numbers) => {
    const revisions = numbers.map((revision) => ({ revision }));
    const data = JSON.stringify({ event: 'bookmark', revision: numbers.length, revisions });
    return new Response(`event: bookmark\ndata: ${data}\n\n`);
  });
  const fetch = () => Promise.resolve(streams.shift() ?? Response.error());
  await using store = connect('http://127.0.0.1:1', { fetch });
  const named: number[] = [];
  const listener = ({ revision }: { revision: number }) => named.push(revision);
  await collect(undoSteps((call) => store.send(call), 1, { to: 2 }, listener));
  expect(named).toEqual([1, 2]);
});

test('on a terminal, a plan escapes subjects, cuts notes, and counts only ten authors', () => {
  const lines: string[] = [];
  const terminal = { isTTY: true, write: (text: string) => lines.push(text) > 0, once: () => {} };
  const undone = new UndoneRevisions();
  for (let revision = 1; revision <= 50; revision += 1) {
    const author = { type: 'token', name: 'ci', subject: `job\n${revision}` } as const;
    undone.add({ revision, author, note: '😀'.repeat(81) });
  }
  undone.show(new Output(terminal, terminal, {}));
  expect(lines).toHaveLength(11);
  expect(lines[0]).toBe(`Revision 1 by token ci (job\\n1), with the note: ${'😀'.repeat(80)}...\n`);
  expect(lines[10]).toMatch(/^\.\.\. and 40 more, .*\(job\\n20\), 30 by others\n$/);
});

test('a plan counts the revisions whose authors are hidden from its caller', () => {
  const lines: string[] = [];
  const pipe = { isTTY: false, write: (text: string) => lines.push(text) > 0, once: () => {} };
  const undone = new UndoneRevisions();
  for (const note of [undefined, 'why', undefined]) undone.add({ revision: 1, note });
  undone.show(new Output(pipe, pipe, {}));
  expect(lines).toEqual(['Revision 1, with the note: why\n', '... and 2 more\n']);
});
