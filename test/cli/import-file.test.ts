/** Exports of Synod, Consul and etcd, also as people, editors and shells save them again. */
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { type ImportedPut, ImportFile } from '../../src/cli/keys/import-file.ts';
import { kept } from '../../src/cli/keys/import-input.ts';

const LINES = [
  '{"key":"a","value":"1","encoding":"utf8","contentType":"text/plain","createRevision":1,"revision":1,"version":1}',
  '{"key64":"_wE","value":"AMg=","encoding":"base64","contentType":"image/png","ttl":"9s","lease":"7"}',
  '{"key":"中\\n","value":"é"}',
];
const PUTS = [
  put('a', '1', { encoding: 'utf8', contentType: 'text/plain' }),
  put(Buffer.of(255, 1), 'AMg=', { contentType: 'image/png', ttl: '9000ms' }),
  put('中\n', 'é', { encoding: 'utf8' }),
];

function put(key: string | Buffer, value: string, more: object = {}): object {
  return {
    op: 'put',
    key64: Buffer.from(key).toString('base64url'),
    value,
    encoding: 'base64',
    ...more,
  };
}

async function read(
  content: string | Uint8Array,
  pieceBytes = 7,
  file = new ImportFile(),
): Promise<readonly ImportedPut[]> {
  const bytes = Buffer.from(content);
  async function* pieces() {
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
  }
  const puts: ImportedPut[] = [];
  for await (const key of file.keys(pieces())) puts.push(key.put);
  return puts;
}

const text = `${LINES.join('\n')}\n`;
const utf16 = Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le');

describe('import reads an export', () => {
  test.each([
    ['as it was written', text],
    ['without its last line end', text.trimEnd()],
    [
      'with a byte order mark and the line ends of Windows',
      `\uFEFF${text.replaceAll('\n', '\r\n')}`,
    ],
    ['with empty lines', `\n\n${text.replaceAll('\n', '\n\n')}`],
    ['in UTF-16, as PowerShell redirects it', utf16],
    ['in UTF-16 with the other order of bytes', Buffer.from(utf16).swap16()],
    ['compressed', gzipSync(utf16)],
    ['joined from files with a byte order mark each', `\uFEFF${LINES.join('\r\n\uFEFF')}`],
    [
      'as jq prints it',
      LINES.map((line) => JSON.stringify(JSON.parse(line), undefined, 2)).join('\n'),
    ],
    ['as one list', `[${LINES.join(',')}]`],
    [
      'as one list over many lines',
      JSON.stringify(
        LINES.map((line) => JSON.parse(line)),
        undefined,
        2,
      ),
    ],
    ['as a page of the API', `{"revision":1,"items":[${LINES.join(',')}],"next":null}`],
    [
      'as all pages of a list',
      `{"items":[${LINES[0]}],"prefixes":[],"next":"a"}\n{"items":[${LINES.slice(1).join(',')}],"prefixes":[],"next":null}`,
    ],
  ])('%s', async (_, content) => expect(await read(content)).toEqual(PUTS));

  test('in pieces of any size', async () => {
    for (const size of [1, 2, 3, 1000]) expect(await read(text, size)).toEqual(PUTS);
  });

  test('a value that is large or a single object over several lines', async () => {
    const value = '\u0001'.repeat(4_194_304);
    const [one] = await read(JSON.stringify({ key: 'a', value }, undefined, 1), 65_536);
    expect(one?.value === value).toBe(true);
  });

  test('with any time to live that a key can have', async () => {
    const lines = ['0ms', '2591999001ms'].map((ttl) =>
      JSON.stringify({ key: 'a', value: '', ttl }),
    );
    expect((await read(lines.join('\n'))).map(({ ttl }) => ttl)).toEqual(['1ms', '2592000s']);
  });

  test.each([10, 1000])('twice from a pipe, of which %i bytes stay in memory', async (held) => {
    const input = await kept(Readable.from(LINES.map((line) => Buffer.from(line))), held);
    const once = async () => Buffer.concat(await Readable.from(input.read()).toArray()).toString();
    expect([await once(), await once()]).toEqual([LINES.join(''), LINES.join('')]);
    await input.close();
  });
});

const CONSUL = `[
	{
		"key": "shop/",
		"flags": 0,
		"value": ""
	},
	{
		"key": "shop/port",
		"flags": 18446744073709551615,
		"value": "ODQ0Mw=="
	},
	{ "key": "none", "flags": 0, "value": null, "namespace": "team", "partition": "default" }
]
`;

test('an export of Consul is decoded, and keeps its flags exactly', async () => {
  const file = new ImportFile();
  const contentType = 'application/octet-stream; flags=18446744073709551615';
  expect(await read(CONSUL, 7, file)).toEqual([
    put('shop/', ''),
    put('shop/port', 'ODQ0Mw==', { contentType }),
    put('none', ''),
  ]);
  expect(file.notes).toEqual(['the namespace "team" is not kept']);
});

const HEADER =
  '"header":{"cluster_id":14841639068965178418,"member_id":10276657743932975437,"revision":4,"raft_term":2}';
const kv = (key: string, rest = '') =>
  `{"key":"${key}","create_revision":2,"mod_revision":2,"version":1${rest}}`;
const range = (kvs: readonly string[], rest = '') =>
  `{${HEADER},"kvs":[${kvs.join(',\n')}]${rest},"count":${kvs.length}}\n`;
const ONE = kv('YQ==', ',"value":"MQ=="');
const LEASED = range([ONE, kv('/wE=', ',"value":"AMg=","lease":7587869165307471621')]);

describe('an export of etcd', () => {
  const first = put('a', 'MQ==');

  test.each([
    ['with an empty value', range([ONE, kv('Yg==')]), [first, put('b', '')]],
    ['without keys', `{${HEADER}}`, []],
    ['in pages', range([ONE], ',"more":true') + range([kv('Yg==')]), [first, put('b', '')]],
    ['cut down by jq', ONE, [first]],
    [
      'of the gateway',
      '{"kvs":[{"key":"YQ==","value":"MQ==","mod_revision":"2"}],"count":"1"}',
      [first],
    ],
  ])('%s is decoded', async (_, content, puts) => expect(await read(content)).toEqual(puts));

  test.each([
    ['skip', [first]],
    ['keep', [first, put(Buffer.of(255, 1), 'AMg=')]],
    [60_000, [first, put(Buffer.of(255, 1), 'AMg=', { ttl: '60000ms' })]],
  ] as const)('with --leased %s', async (leased, puts) => {
    expect(await read(LEASED, 7, new ImportFile(leased))).toEqual(puts);
  });
});

const GOOD = '{"key":"a","value":"1"}\n';
const third = (fields: string) => `${GOOD}\n{"key":"b",${fields}}\n${GOOD}`;

test.each(
  [
    [`${GOOD}{"key":"b","val`, 'not JSON: line 2, column 12'],
    ['\n\nkey,value\na,1\n', 'not JSON: line 3, column 1'],
    [
      CONSUL.replace('"shop/port",', '"shop/port"'),
      'not JSON: line 9, column 3: a comma is missing',
    ],
    [third('"value":1'), 'line 3: "value" must be a valid Unicode string'],
    ['{"key":"","value":"1"}\n', 'line 1: "key" must be'],
    [`${GOOD}"b"\n`, 'line 2: expected an object'],
    [third('"value":"1","encoding":"hex"'), 'line 3: "encoding" must be'],
    [third('"value":"1","ttl":600'), 'line 3: "ttl" must be a string with a unit, such as "600s"'],
    [third('"value":"1","ttl":"0s"'), 'line 3: "ttl" must be'],
    [third('"value":"1","TTL":"5s"'), 'line 3: unknown field "TTL"; did you mean ttl?'],
    [third('"value":"1","__proto__":1'), 'line 3: unknown field "__proto__"'],
    [third('"value":"1","value":"2"'), 'value is given twice, in line 3'],
    [third('"value":"1","key64":"Yg"'), 'line 3: "key" and "key64" both name the key'],
    [third('"value":"1","lease":"7"'), 'line 3: a lease is not imported'],
    [third('"value":"1","contentType":"json"'), 'line 3: "contentType" must be a media type'],
    [third('"value":"a b","encoding":"base64"'), 'line 3: "value" must be base64'],
    [third(String.raw`"value":"\ud800"`), 'line 3: "value" must be a valid Unicode string'],
    [`{"key":"${'k'.repeat(1537)}","value":""}`, 'line 1: the key has 1537 bytes'],
    [
      `\r\n${CONSUL.replace('"ODQ0Mw=="', '"8443!"').replaceAll('\n', '\r\n')}`,
      'line 11: "value" must be a string in base64',
    ],
    [CONSUL.replace('"value": ""', '"value": "",\n"ttl": 5'), 'line 6: unknown field "ttl"'],
    [
      CONSUL.replace(/"flags": 18\d+,/, ''),
      'line 7: this key is written as Synod exports it, but the one in line 2 as Consul',
    ],
    ['{"items":[],\n"ttl":"5s"}', 'line 2: unknown field "ttl"'],
    ['{"items":[],\n"next":"a"}', 'line 2: the list has more keys than the file'],
    ['{"items":[],\n"prefixes":["a/"]}', 'line 2: the list leaves out the keys'],
    [LEASED, 'line 2: this key ends with lease 7587869165307471621 of etcd'],
    [range([ONE, ONE], ',"more":true'), 'line 2: etcd has more keys than the file'],
    [range([kv('YQ=='), kv('Yg==')]), '--keys-only'],
    [`{${HEADER},"count":3}`, 'etcd only counted the keys'],
    [Buffer.from(third('"value":"é"'), 'latin1'), 'line 3 is not UTF-8'],
    [Buffer.from(`{${HEADER}}`, 'utf16le'), 'like UTF-16 without a byte order mark'],
    [utf16.subarray(0, -1), 'is not valid UTF-16'],
    [gzipSync(text).subarray(0, -9), 'the compressed file is corrupt'],
  ].map(([content = '', message]) => ({ content, message: String(message) })),
)('a wrong file is refused: $message', async ({ content, message }) => {
  await expect(read(content)).rejects.toThrow(message);
});
