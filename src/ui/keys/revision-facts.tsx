/** What the histories and an undo show of a revision: its author, its note and what it changed. */
import type { JSX } from 'preact';
import type { Author, Authorship } from '../../client/authorship.ts';
import { texts } from '../app/language.ts';
import { type Excerpt, visibleText } from './excerpt.ts';

const TEXT = texts(
  {
    by: { token: 'By the token', user: 'By the user', expiry: 'By expiry' },
    removed: 'Since removed; created in revision',
    subject: 'JWT subject',
    note: 'Note',
  },
  {
    by: { token: '操作者：令牌', user: '操作者：用户', expiry: '到期自动删除' },
    removed: '现已删除，创建时的修订号',
    subject: 'JWT 主体',
    note: '备注',
  },
);

export function Origin({ author, note }: Authorship): JSX.Element | null {
  const text = TEXT.value;
  if (!author && !note) return null;
  return (
    <div class="fine keys-origin">
      {author && <AuthorFacts author={author} label={text.by[author.type]} />}
      {note && <Fact label={text.note} value={note} />}
    </div>
  );
}

export function AuthorFacts(props: {
  readonly author: Author;
  readonly label: string;
}): JSX.Element {
  const text = TEXT.value;
  const { createdRevision, name, removed, subject } = props.author;
  return (
    <>
      <Fact label={props.label} value={name} />
      {removed && <Fact label={text.removed} value={`${createdRevision}`} />}
      {subject !== undefined && <Fact label={text.subject} value={subject} />}
    </>
  );
}

export function Fact(props: {
  readonly label: string;
  readonly value: string | undefined;
}): JSX.Element {
  return (
    <span>
      <span class="dim">{props.label}</span> <bdi>{visibleText(props.value ?? '')}</bdi>
    </span>
  );
}

export function ExcerptText({ parts: [start, changed, end] }: Pick<Excerpt, 'parts'>): JSX.Element {
  // If all of it differs, a mark would only repeat the colour of the line.
  const isMarked = changed !== '' && start + end !== '';
  return (
    <samp class="keys-excerpt">
      {start}
      {isMarked ? <mark>{changed}</mark> : changed}
      {end}
    </samp>
  );
}
