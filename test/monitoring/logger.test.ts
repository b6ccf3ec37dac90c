/** An error in the log has its message. The compiler checks the first test. */
import { expect, test } from 'vitest';
import type { WriteLine } from '../../src/monitoring/logger.ts';
import { startHttp } from '../http/http-fixture.ts';

test('an error can be logged only as `err`', () => {
  const lines: object[] = [];
  const write: WriteLine = (fields) => void lines.push(fields);
  const [error, thrown]: [Error, unknown] = [new Error('broken'), 'anything'];
  write({ err: error, slot: 1, ballot: { round: 1 }, problems: ['a'] }, '');
  write({ err: thrown }, '');
  // @ts-expect-error: pino prints an error under another name as {}
  write({ error }, '');
  // @ts-expect-error: what was thrown may be an error
  write({ cause: thrown }, '');
  // @ts-expect-error: an inner error is printed as {} too
  write({ stop: { errors: [error] } }, '');
  expect(JSON.stringify(lines.slice(2, 3))).toBe('[{"error":{}}]');
});

test('a log that cannot be read is logged with the cause', async () => {
  const lines: object[] = [];
  const write: WriteLine = (fields) => void lines.push(fields);
  const { replica, server, url } = await startHttp({}, { logger: { info: write, error: write } });
  const error = new Error('damaged');
  replica.logEntries = (_range, done) => done({ type: 'failed', error });
  expect((await fetch(`${url}/v1/log/1`)).status).toBe(500);
  await server.close();
  expect(lines).toEqual([{ err: error }]);
});
