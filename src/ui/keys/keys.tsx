/** `#/keys?prefix=app/` lists keys or, with `history`, changes. `#/keys?key=a` shows one key. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { route } from '../app/route.ts';
import { Screen } from '../kit/screen.tsx';
import { FolderHistory } from './folder-history.tsx';
import { KeyList } from './key-list.tsx';
import { byteString, keyIn, keyText } from './key-name.ts';
import { KeyPage } from './key-page.tsx';
import { searchIn } from './key-search.ts';

const TEXT = texts({ title: 'Keys' }, { title: '键' });

export function Keys(): JSX.Element {
  const { query } = route.value;
  const name = keyIn(query, 'key');
  if (name.length === 0) {
    const search = searchIn(query);
    const isHistory = query.has('history');
    return (
      <Screen
        key={Number(isHistory)}
        title={TEXT.value.title}
        needs={[{ allow: 'read', part: 'keys' }]}
      >
        {isHistory ? (
          <FolderHistory key={byteString(search.prefix)} prefix={search.prefix} />
        ) : (
          <KeyList search={search} />
        )}
      </Screen>
    );
  }
  const title = <span class="mono">{keyText(name)}</span>;
  return (
    <Screen
      key={`key ${byteString(name)}`}
      title={title}
      needs={[{ allow: 'read', part: 'keys', name }]}
    >
      <KeyPage name={name} />
    </Screen>
  );
}
