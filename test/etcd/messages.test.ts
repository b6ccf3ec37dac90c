import { readFileSync } from 'node:fs';
import protobuf from 'protobufjs';
import { expect, test } from 'vitest';
import { ENUMS, type Field, MESSAGES } from '../../src/etcd/protocol/messages.ts';

const OURS: Readonly<Record<string, Readonly<Record<string, Field>> | undefined>> = MESSAGES;

function typesIn(file: string): readonly protobuf.Type[] {
  const source = readFileSync(`node_modules/etcd3/proto/${file}`, 'utf8');
  const { package: name = '', root } = protobuf.parse(source, { keepCase: true });
  const all = root.lookup(name);
  return all instanceof protobuf.Namespace
    ? all.nestedArray.filter((one) => one instanceof protobuf.Type)
    : [];
}

test('the fields are those of the definitions that come with the client etcd3', () => {
  const known = [...typesIn('rpc.proto'), ...typesIn('kv.proto')].filter(
    ({ name }) => name in MESSAGES,
  );
  expect(known.length).toBeGreaterThan(30);
  for (const type of known) {
    for (const { id, name, partOf, repeated, type: theirs } of type.fieldsArray) {
      const [number, ours = '', rule] = OURS[type.name]?.[name] ?? [];
      const fullName = `${type.name}.${name}`;
      const theirRule = repeated ? 'repeated' : partOf === null ? undefined : 'oneof';
      const theirType = ours === 'Empty' ? ours : theirs.replace(/.*\./, '');
      expect([fullName, number, ours.replace('exactId', 'int64'), rule]).toEqual([
        fullName,
        id,
        theirType,
        theirRule,
      ]);
    }
    for (const one of type.nestedArray.filter((nested) => nested instanceof protobuf.Enum)) {
      // That client spells the names in its own way, such as `NotEqual`.
      const names = Object.keys(one.values).map((name) =>
        expect.stringMatching(new RegExp(`^${name.replaceAll(/\B(?=[A-Z])/g, '_?')}$`, 'i')),
      );
      expect(ENUMS).toHaveProperty(one.name, names);
    }
  }
});
