/** The search field of the key list. Its text is a part of a name, and can become the prefix. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { extended, keyText } from './key-name.ts';
import { type Search, searchQuery } from './key-search.ts';

const TEXT = texts(
  {
    label: 'Search names',
    searching: 'Searching …',
    offer: (prefix: string) => `List the keys that begin with “${prefix}”`,
  },
  {
    label: '搜索键名',
    searching: '搜索中……',
    offer: (prefix) => `列出以“${prefix}”开头的键`,
  },
);

interface SearchFieldProps {
  readonly search: Search;
  readonly onInput: (part: string) => void;
  readonly onSubmit: () => void;
}

export function SearchField({ onInput, onSubmit, search }: SearchFieldProps): JSX.Element {
  const { label } = TEXT.value;
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    onSubmit();
  };
  return (
    <form role="search" onSubmit={submit}>
      <input
        inputMode="search"
        aria-label={label}
        placeholder={label}
        value={search.part}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </form>
  );
}

/** A link to the keys that begin with the typed text. The replica finds those without a scan. */
export function PrefixOffer(props: {
  readonly search: Search;
  readonly isBusy: boolean;
}): JSX.Element {
  const { isBusy, search } = props;
  const text = TEXT.value;
  const prefix = extended(search.prefix, search.part);
  return (
    <p class="row fine keys-offer">
      <a href={linkTo(['keys'], searchQuery({ ...search, prefix, part: '', start: '' }))}>
        {text.offer(keyText(prefix))}
      </a>
      {isBusy && <span class="frame-loading">{text.searching}</span>}
    </p>
  );
}
