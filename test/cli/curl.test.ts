import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { curlCommand } from '../../src/cli/curl.ts';
import { shellCommand } from '../../src/client/shell-words.ts';

test('a shell takes the words back as they were', () => {
  const words = ['a b', "it's", '$HOME', '"', '', '中', '`x`', 'a\nb', '-n'];
  const printed = execFileSync('sh', ['-c', `printf '%s|' ${shellCommand(words)}`], {
    encoding: 'utf8',
  });
  expect(printed).toBe(`${words.join('|')}|`);
});

test('a request for curl never shows the token, and has no key that would make a repeat do nothing', () => {
  const headers = {
    authorization: 'Bearer synod_web_SECRET',
    'idempotency-key': 'abc',
    'content-type': 'text/plain',
  };
  const init = { method: 'PUT', headers, body: '@home' };
  expect(curlCommand('http://h/v1/kv/a', init, { tokenFile: 'my token' })).toBe(
    `printf 'Authorization: Bearer %s' "$(cat 'my token')" | ` +
      "curl -sS --fail-with-body -X PUT -H 'content-type: text/plain' --data-raw @home -H @- http://h/v1/kv/a",
  );
});

test('it has the key and the timeout that the user gave, and no escape sequence', () => {
  const init = { method: 'PUT', headers: { 'idempotency-key': 'abc' }, body: '\u001B' };
  expect(curlCommand('http://h/', init, { idempotencyKey: 'abc', timeout: '500ms' })).toMatch(
    /^echo Gw== .* --max-time 0.5 -H 'idempotency-key: abc' /,
  );
});

test('bytes that are not text reach curl through a pipe', () => {
  const text = curlCommand('http://h/', { method: 'PUT', body: new Uint8Array([0, 255]) }, {});
  expect(text).toMatch(/^echo AP8= \| base64 -d \| curl .*--data-binary @- http:\/\/h\/$/);
});
