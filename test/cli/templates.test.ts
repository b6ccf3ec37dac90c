/** What a template of `synod render` sees of the keys, and where its limits are. */
import fs from 'node:fs';
import path from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { PrefixesRead } from '../../src/cli/config/prefixes.ts';
import { jsonOf } from '../../src/cli/config/template/literal.ts';
import { fillTemplates } from '../../src/cli/config/template/templates.ts';
import { jsonText, yamlText } from '../../src/cli/config/tree-writer.ts';
import { Item } from '../../src/client/item.ts';
import { LITERAL_TYPE } from '../../src/kv/literal-types.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

type Values = Readonly<Record<string, string>>;

function prefixOf(prefix: string, texts: Values, literals: Values = {}) {
  const rest = { revision: 1, createRevision: 1, version: 1 };
  const items = Object.entries({ ...texts, ...literals }).map(([name, value]) => {
    const contentType = name in literals ? LITERAL_TYPE : 'text/plain';
    return new Item({ key: prefix + name, value, contentType, ...rest });
  });
  return { prefix, items };
}

function filled(template: string, ...prefixes: PrefixesRead['prefixes']): string {
  const file = path.join(temporaryFolder(), 't');
  fs.writeFileSync(file, template);
  const variables = new Map(
    Object.entries({ env: 'prod', debug: 'false', bad: 'a;b', r: '10.0', q: '9' }),
  );
  const content = fillTemplates(file, { revision: 1, prefixes }, variables);
  return Buffer.isBuffer(content) ? content.toString() : '';
}

const WITH_V = '{% assign v = "p/v" | key %}';
const withLiteral = (v: string, template: string): string =>
  filled(WITH_V + template, prefixOf('p/', {}, { v }));
const withText = (v: string, template: string): string =>
  filled(WITH_V + template, prefixOf('p/', { v }));

const PREFIXES = [
  prefixOf('all/', { host: 'shared', 's/a': '1', 's/b': '1', s0: 'x' }),
  prefixOf('p/', {
    host: 'own',
    word: '关闭 010',
    bad: 'a"; }',
    code: '{{ 1 }}',
    's/c': '{"n":9007199254740993}',
    's/b': '{"n":1}',
  }),
];

test.for([
  ['{{ "p/word" | key }} {{ "p/none" | key: 80 }}', '关闭 010 80'],
  ['{{ "p/bad" | key | json }} {{ "p/bad" | key | shell }}', `"a\\"; }" 'a"; }'`],
  ['{{ "p/code" | key | raw }}', '{{ 1 }}'],
  [
    '{% assign all = "p/s/" | list %}{% for s in all %}{% assign o = s.value | parse_json %}{{ s.name }}={{ o.n }},{% endfor %}',
    'b=1,c=9007199254740993,',
  ],
  ['{% assign r = "r" | var %}{% assign q = "q" | var %}{% if r > q %}{{ r }}{% endif %}', '10.0'],
  ['{% for i in (1..3) %}{% cycle "a", "b" %}{% cycle "g": 1, 2 %}{% endfor %}', 'a1b2a1'],
  ['{{ "./host" | key }} {{ "./s0" | key }} {{ "all/host" | key }}', 'own x shared'],
  ['{{ "./s/" | list | map: "key" | join }}', 'all/s/a p/s/b p/s/c'],
  ['{{ "./s/" | list | map: "name" | join }} {{ "./t/" | list | size }}', 'a b c 0'],
  ['{{ "env" | var }} {{ "zone" | var: "a" }}{% if "debug" | var %} debug{% endif %}', 'prod a'],
])('the template %s works', ([template = '', text]) => {
  expect(filled(template, ...PREFIXES)).toBe(text);
});

test.for([
  ['\n{{ "p/none" | key }}', 'line 2: the key "p/none" is missing'],
  ['{{ "./none" | key }}', 'the key "all/none" or "p/none" is missing'],
  ['{{ "p/bad" | key }}', 'could break out'],
  ['{% echo "p/bad" | key %}', 'could break out'],
  ['{{ "bad" | var }}', 'could break out'],
  ['{% if "zone" | var %}{% endif %}', 'add --var zone=VALUE'],
  ['{{ "p/word" | key | match: "[0-9]+" }}', 'does not match'],
  ['{{ "q/word" | key: 1 }}', 'in none of the prefixes'],
  ['{{ typo }}', 'undefined variable'],
  ['{% include "../../etc/passwd" %}', 'Failed to lookup'],
])('the template %j fails', ([template = '', problem]) => {
  expect(() => filled(template, ...PREFIXES)).toThrow(problem);
});

test.for([
  ['false', ['v == false', 'v == "false"', 'v != blank', 'not v'], ['v', 'v == nil', 'v and true']],
  ['True', ['v', 'v == true', 'v == "True"'], ['v == false']],
  ['~', ['v == nil', 'nil == v', 'v == "~"', 'v == blank'], ['v', 'v == false', 'v > 0']],
  ['0', ['v', 'v == 0', 'v < 1'], ['v == false', 'v == nil', 'v == empty']],
  ['8080', ['v == 8080', '"8080" == v', 'v > 900', 'v > "900"', 'v contains "80"'], ['v < 8080']],
  ['1.10', ['v == 1.1', 'v == "1.10"', 'v.size == 4'], ['v == "1.1"']],
  ['9007199254740993', ['v > "9007199254740992"'], ['v == "9007199254740992"']],
  [
    '["ab",80]',
    ['v contains "ab"', 'v contains 80', 'v contains "80"', `v contains '"ab"'`, 'v.size == 2'],
    ['v contains "a"', 'v == empty'],
  ],
  ['[]', ['v == empty', 'v == "[]"'], ['v.first']],
] as const)('conditions see the type of %s', ([value, holding, failing]) => {
  const holds = (condition: string): boolean =>
    withLiteral(value, `{% if ${condition} %}yes{% endif %}`) === 'yes';
  expect([...holding, ...failing].filter(holds)).toEqual(holding);
});

test.for([
  [
    '["a",1.0]',
    '{% for one in v %}{{ one }};{% endfor %}{{ v | join }} {{ v[1] }}',
    'a;1.0;a 1.0 1.0',
  ],
  ['["a",1.0]', '{{ v | json }}', '["a",1.0]'],
  ['False', '{{ v | json }}{% unless v %} off{% endunless %}', 'false off'],
  ['~', '{{ v | json }}', 'null'],
  ['1.10', '{{ v | json }} {{ v | append: "" | json }}', '1.10 "1.10"'],
  ['false', '{% case v %}{% when false %}a{% when "false" %}b{% when nil %}c{% endcase %}', 'ab'],
  [
    'false',
    '{{ "p/" | list | where: "value" | size }} {{ "p/" | list | map: "value" | json }}',
    '0 [false]',
  ],
  ['false', '{% if "p/none" | key: v %}on{% endif %}{% if v | default: true %}on{% endif %}', ''],
])('the literal %s keeps its type in %s', ([value = '', template = '', text]) => {
  expect(withLiteral(value, template)).toBe(text);
});

test.for(['false', 'True', 'null', '~', '3', '1.10', '-0', '9007199254740993', '[]', '["a", 1]'])(
  'the literal %s is written as its text is',
  (value) => {
    const filters = ['raw', 'shell', 'escape', 'url_encode', 'match: ".*"', 'upcase | raw'].concat(
      ['append: v', 'split: "." | first', 'plus: 1', 'strip'].map((one) => `${one} | raw`),
    );
    const template = [
      ...filters.map((filter) => `{{ v | ${filter} }}`),
      value.includes('"') ? '' : '{{ v }} {% echo v %} {{ "a" | append: v }}',
      value === '~' || value === 'True' ? '' : '{{ v | parse_json | json }}',
      value.includes('"') ? '' : '{% cycle v, 1 %}{% echo %}',
      `{% case v %}{% when '${value}' %}same{% endcase %}`,
      '{{ "p/" | list | map: "value" | uniq | join | raw }}',
    ].join('\n');
    expect(withLiteral(value, template)).toBe(withText(value, template));
  },
);

test.for([
  ['false', 'false'],
  ['0', '0'],
  ['1.0', '1.0'],
  ['[1]', '[1]'],
  ['null', 'true'],
  ['[]', 'true'],
])('default treats %s alike in a key, a list and parsed JSON', ([value = '', text]) => {
  const end = '| default: true | json }}';
  expect([
    withLiteral(value, `{{ v ${end}`),
    withLiteral(`[${value}]`, `{{ v[0] ${end}`),
    withText(`{"on":${value}}`, `{% assign i = v | parse_json %}{{ i.on ${end}`),
  ]).toEqual([text, text, text]);
});

test.for(['sort', 'sort_natural'])('%s orders numbers by their size', (sort) => {
  const list = '[null,"10",9007199254740993,0.5,10.0,9007199254740992,9.0,2]';
  expect(withLiteral(list, `{{ v | ${sort} | json }}`)).toBe(
    '[0.5,2,9.0,10.0,9007199254740992,9007199254740993,"10",null]',
  );
  const template = `{{ "p/" | list | ${sort}: "value" | map: "name" | join }}`;
  expect(filled(template, prefixOf('p/', {}, { a: '10', b: '100', c: '9' }))).toBe('c a b');
});

const long = (template: string): string => withLiteral('9007199254740993', template);

test('a long integer is exact, or the render fails', () => {
  expect(long('{{ v | plus: 0 }} {{ v | times: 10 | minus: 1 }} {{ v | minus: v }}')).toBe(
    '9007199254740993 90071992547409929 0',
  );
  for (const template of [
    '{% if v == 9007199254740992 %}{% endif %}',
    '{{ v | divided_by: 3 }}',
    '{{ v | plus: 0.5 }}',
    '{{ "p/" | list | sum: "value" }}',
    '{{ 9007199254740993 }}',
  ])
    expect(() => long(template)).toThrow('would lose digits');
});

const CONDITIONS = [
  ...['v', 'v | strip', 'v and true', 'false or v', 'v == true', 'false != v'].map(
    (condition) => `{% if ${condition} %}on{% endif %}`,
  ),
  '{% if false %}{% elsif v %}on{% endif %}',
  '{% unless v %}{% else %}on{% endunless %}',
  '{% if not v %}{% else %}on{% endif %}',
  '{% case v %}{% when false %}{% when true %}on{% else %}neither{% endcase %}',
  ...['where: "value"', 'where: "value", true', 'reject: "value", false'].map(
    (filter) => `{% assign all = "p/" | list | ${filter} %}{% for one in all %}on{% endfor %}`,
  ),
  ...['has: "value"', 'find_index: "value"', 'has_exp: "one", "one.value | downcase"'].map(
    (filter) => `{% if "p/" | list | ${filter} %}on{% endif %}`,
  ),
];

test.for([
  ...['false', 'False', 'false\n', 'no', 'OFF', 'n', '0'].map((text) => [text, '']),
  ...['true', 'Yes', 'on', '1'].map((text) => [text, 'on']),
])('every condition takes the text %j for what it says', ([text = '', result]) => {
  expect(CONDITIONS.filter((template) => withText(text, template) !== result)).toEqual([]);
});

test('a boolean stays false through a text filter', () => {
  expect(CONDITIONS.filter((template) => withLiteral('false', template) !== '')).toEqual([]);
});

test('empty text is false, other text is true, and neither equals a boolean', () => {
  const template = '{% if v %}on{% endif %}{% if v == true or v == false %} equal{% endif %}';
  const texts = ['', '\n', 'none', 'not', '00'];
  expect(texts.map((text) => withText(text, template))).toEqual(['', '', 'on', 'on', 'on']);
});

test('text that is false in a condition is still written as text', () => {
  const template = '{{ v }} {{ v | json }} {{ v | default: "x" }}{% if v != nil %} set{% endif %}';
  expect(withText('off', template)).toBe('off "off" off set');
});

test.for([
  [String.raw`([a-z]+\.)+[a-z]+`, 'shop.example', 'a;deny;b'],
  [String.raw`([a-z]+\\.)+[a-z]+`, 'shop.example', 'a;deny;b'],
  [String.raw`\d+\:\d+\-\_`, '1:2-_', 'd:d-_'],
  [String.raw`[^\s\n\;\"]+`, 'sn', 'a b'],
  [String.raw`a\u002Eb`, 'a.b', 'a;b'],
  [String.raw`\ba\x2E\u{62}`, 'a.b', 'a;b'],
  [String.raw`[^\\\\/]+`, 'ab', 'a\\b'],
  [String.raw`[a\\-z]+`, 'a-z', 'b'],
  [String.raw`a\\\\b`, 'a\\b', 'a'],
])('the pattern %s keeps its backslashes', ([pattern, good = '', bad = '']) => {
  const template = `{{ v | match: "${pattern}" }}`;
  expect(withText(good, template)).toBe(good);
  expect(() => withText(bad, template)).toThrow('does not match');
});

test.for([
  [String.raw`{% assign p = '\d\.\d' %}{{ "1.2" | match: p }}`, '1.2'],
  [String.raw`{{ v | replace: ".", "\." | raw }}`, String.raw`a\.b`],
  [String.raw`{% echo "C:\bin\1\users" | raw %}`, String.raw`C:\bin\1\users`],
  [String.raw`{{ "\"\'\\\t\r\n\u00e9" | raw }}`, '"\'\\\t\r\né'],
])('a backslash that escapes nothing stays in %s', ([template = '', text]) => {
  expect(withText('a.b', template)).toBe(text);
});

test.for([String.raw`{{ v | match: "[^\\\s]+" }}`, String.raw`{{ "C:\temp\data" | raw }}`])(
  'it is unclear which backslashes of %s are meant',
  (template) => {
    expect(() => withText('a b', `\n${template}`)).toThrow(/line 2: .*write each .* twice/);
  },
);

test.for([String.raw`[^\\/]+`, String.raw`[^\\;]+`, String.raw`[^\\\"]+`])(
  'the pattern %s does not let a backslash through',
  (pattern) => {
    expect(() => withText('a\\b', `{{ v | match: "${pattern}" | raw }}`)).toThrow('it is unclear');
  },
);

test('a name with a slash is found and listed as it was in its file', () => {
  const keys = prefixOf('p/', { 't/text~1html': 'a', 't/text~1html2/b': 'b' });
  const template = `{{ "p/t/text/html" | key }} {{ "./t/text~1html" | key }}
{{ "p/t/" | list | map: "name" | join }} {{ "p/t/text~1html2/" | list | map: "key" | join }}`;
  expect(filled(template, keys)).toBe('a a\ntext/html text/html2/b p/t/text~1html2/b');
});

test('an empty object is one, until it has keys', () => {
  const template =
    '{{ v | json }} {{ v.size }} {{ v | default: 1 }}{% if v == empty %}.{% endif %}';
  expect(withLiteral('{}', template)).toBe('{} 0 1.');
  const keys = prefixOf('p/', { 'a/b': 'c' }, { a: '{}' });
  expect(filled('{{ "p/" | list | map: "name" | join }}', keys)).toBe('a/b');
});

test('parse_json and json keep every digit', () => {
  const json = '{"a":[1.0,1e3,-0,12345678901234567890,"1.0"],"b":{}}';
  expect(withText(json, '{{ v | parse_json | json }}')).toBe(json);
  fc.assert(
    fc.property(fc.jsonValue(), fc.constantFrom(undefined, 0, 2, 11, '\t'), (value, space) => {
      expect(jsonOf(value, space, () => undefined)).toBe(JSON.stringify(value, null, space));
    }),
  );
});

test.for([
  ['.+', 'a\r'],
  [String.raw`\S+`, 'a\u00A0'],
  ['a', 'a\n'],
  ['(a+)+b', 'a'.repeat(100_000)],
  [String.raw`\p{Script=Han}`, 'a'],
])('the pattern %s refuses what JavaScript refuses', ([pattern, value = '']) => {
  const read = prefixOf('p/', { v: value, pattern: pattern ?? '' });
  const template = `${WITH_V}{% assign p = "p/pattern" | key %}{{ v | match: p }}`;
  expect(() => filled(template, read)).toThrow('does not match');
});

test.for([
  ['a range', '900000000', '{% for i in (1..v) %}{% endfor %}', 'more than 1,000,000 items'],
  [
    'ranges in a range',
    '900000',
    '{% for i in (1..v) %}{% for j in (1..v) %}{% break %}{% endfor %}{% endfor %}',
    'steps',
  ],
  ['replace', 'a'.repeat(100_000), '{{ v | replace: "a", v }}', '50,000,000 characters'],
  ['split', 'a'.repeat(2_000), '{{ v | replace: "a", v | split: "" | size }}', '1,000,000 items'],
  ['append', '40', '{% for i in (1..v) %}{% assign v = v | append: v %}{% endfor %}', 'characters'],
  ['text in a loop', '9999', `{% for i in (1..v) %}${'x'.repeat(9_999)}{% endfor %}`, 'characters'],
  [
    'a list in itself',
    'x',
    '{% assign a = v | split: "," %}{% for i in (1..40) %}{% assign a = a | push: a %}{% endfor %}',
    '1,000,000 items',
  ],
  ['a date', '%900000000d', '{{ 0 | date: v }}', 'characters'],
  ['deep JSON', '['.repeat(5_000) + ']'.repeat(5_000), '{{ v | parse_json }}', '500 levels'],
  ['an include', '', '{% include "t" %}', 'does a template include itself'],
  ['deep blocks', '', '{% if v %}'.repeat(9_000), 'nested too deeply'],
  ['lookahead', 'a', '{{ v | match: "(?=a)a" }}', 'without lookahead'],
])('%s beyond the limit is refused, with the file', ([, value = '', template = '', cause]) => {
  expect(() => withText(value, template)).toThrow(new RegExp(`/t(?:, line 1)?: .*${cause}`));
});

test.for([jsonText, yamlText])(
  'many deep keys are refused before they fill the memory',
  (write) => {
    const names = Array.from({ length: 200 }, (_, at) => `${at}${'/a'.repeat(400)}`);
    const { items } = prefixOf('', Object.fromEntries(names.map((name) => [name, '1'])));
    expect(() => write(new Map(items.map((item) => [item.key, item])))).toThrow(
      'too many deep keys',
    );
  },
);

test.for([
  ['0', 'v == 0', 'yes'],
  ['0', 'v != 0', 'no'],
  ['10', 'v > "9"', 'yes'],
  ['10', 'v <= "9"', 'no'],
  ['1.10', 'v == "1.1"', 'no'],
  ['', 'v == 0', 'no'],
])('for the text %j, %s: %s', ([v = '', condition, answer]) => {
  expect(withText(v, `{% if ${condition} %}yes{% else %}no{% endif %}`)).toBe(answer);
});
