/** Elements that several parts of the report use. */
import type { ComponentChildren, JSX } from 'preact';
import type { Fact } from './texts.ts';

interface CardProps {
  readonly title: string;
  readonly subtitle?: string;
  readonly children: ComponentChildren;
}

export function Card({ title, subtitle, children }: CardProps): JSX.Element {
  return (
    <section class="card" aria-label={title}>
      <h2>
        {title} <span class="muted">{subtitle}</span>
      </h2>
      {children}
    </section>
  );
}

export function Facts({ facts }: { readonly facts: readonly Fact[] }): JSX.Element {
  return (
    <dl class="facts">
      {facts.map(([name, text]) => (
        <div data-name={name}>
          <dt>{name}</dt>
          <dd>{text}</dd>
        </div>
      ))}
    </dl>
  );
}

interface TableProps {
  readonly name: string;
  readonly columns: readonly string[];
  readonly children: ComponentChildren;
}

export function Table({ name, columns, children }: TableProps): JSX.Element {
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={`list of ${name}`}>
      <table class={name}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th scope="col">{column}</th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}
