/** Values for `.env` files, and what `render` writes for them. */
import * as fc from 'fast-check';
import { envText } from '../../src/cli/config/env-writer.ts';
import { Item } from '../../src/client/item.ts';
import { CommandError } from '../../src/process/exit-status.ts';

export const ORDINARY_VALUES = [
  '',
  'two words',
  ' padded ',
  "it's late",
  "it's 5$ or #1, C:\\data",
  '{"a":[1,"b\\n\\"c\\""]}',
  'pa$$w0rd#1',
  'p\\a"s`s$HOME',
  '$2b$12$R9h/cIPz0gi.URNNX3kh2O',
  'C:\\new\\table',
  '^\\d+$',
  'postgres://u:p%40ss@db:5432/app?sslmode=require&x=1#top',
  '-----BEGIN CERTIFICATE-----\nMIIB+/==\n-----END CERTIFICATE-----\n',
  "it's\nNODE_OPTIONS=--no-warnings\n#",
  '关闭 服务，谢谢',
  '~/bin:a\tb',
];

const PIECES = [
  ...`''""\\\\$$\`#;:=!&(){}[]-*~/%0abcnrtux \t\n\n`.split(''),
  '${',
  ':-',
  'A=',
  'export ',
];
const RARE = [
  '\r',
  '\u0001',
  '\u007F',
  '\u0085',
  '\u00A0',
  '\u2028',
  '\uFEFF',
  '\uFFFE',
  '关',
  '😀',
];

export const anyValue: fc.Arbitrary<string> = fc.oneof(
  { weight: 6, arbitrary: fc.string({ unit: fc.constantFrom(...PIECES), maxLength: 6 }) },
  { weight: 3, arbitrary: fc.string({ unit: fc.constantFrom(...PIECES, ...RARE) }) },
  { weight: 1, arbitrary: fc.string({ unit: 'binary' }).filter((text) => !text.includes('\0')) },
);

export function envFileOf(variables: Readonly<Record<string, string>>, write = envText): string {
  const rest = { contentType: 'text/plain', revision: 1, createRevision: 1, version: 1 };
  const items = Object.entries(variables).map(
    ([name, value]) => [name, new Item({ key: `p/${name}`, value, ...rest })] as const,
  );
  return write(new Map(items));
}

export function isWritten(value: string): boolean {
  try {
    return envFileOf({ A: value }) !== '';
  } catch (error) {
    if (error instanceof CommandError) return false;
    throw error;
  }
}
