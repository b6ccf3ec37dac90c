/** Renders a small subset of Markdown: `**bold**`, code in backticks, and `[links](url)`. */
import type { JSX } from 'preact';

const MARKED = /(\*\*.+?\*\*|`.+?`|\[.+?\]\(.+?\))/;
const LINK = /^\[(.+)\]\((.+)\)$/;

export function Paragraphs({ of }: { readonly of: readonly string[] }): JSX.Element {
  return (
    <>
      {of.map((text, index) => (
        <p key={index}>{marked(text)}</p>
      ))}
    </>
  );
}

export function marked(text: string): readonly (JSX.Element | string)[] {
  return text.split(MARKED).map((part) => {
    if (part.startsWith('**')) return <strong>{part.slice(2, -2)}</strong>;
    if (part.startsWith('`')) return <code>{part.slice(1, -1)}</code>;
    const [, name, href] = LINK.exec(part) ?? [];
    return href === undefined ? (
      part
    ) : (
      <a href={href} rel="noreferrer">
        {name}
      </a>
    );
  });
}
