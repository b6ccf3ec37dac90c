/** Slots of the log as a table, each with a link to its own page. */
import type { JSX } from 'preact';
import { commandText } from '../../client/command-text.ts';
import { linkTo } from '../app/route.ts';
import type { LogSlot } from './log-slot.ts';
import { TEXT } from './log-texts.ts';

const SHOWN_COMMANDS = 3;

export function LogTable({ slots }: { readonly slots: readonly LogSlot[] }): JSX.Element {
  const text = TEXT.value;
  return (
    <table class="stacks log-slots">
      <thead>
        <tr>
          <th scope="col">{text.slot}</th>
          <th scope="col">{text.ballot}</th>
          <th scope="col">{text.state}</th>
          <th scope="col">{text.acceptedBy}</th>
          <th scope="col">{text.command}</th>
        </tr>
      </thead>
      <tbody>
        {slots.map((one) => (
          <tr key={one.slot}>
            <th scope="row" data-label={text.slot}>
              <a href={linkTo(['log', `${one.slot}`])}>{one.slot}</a>
            </th>
            <td data-label={text.ballot}>{`${one.ballot.round}.${one.ballot.leader}`}</td>
            <td data-label={text.state}>
              <span class={`badge ${one.state === 'accepted' ? 'info' : 'good'}`}>
                {text.states.get(one.state) ?? one.state}
              </span>
            </td>
            <td data-label={text.acceptedBy}>{one.acceptedBy.join(', ')}</td>
            <td data-label={text.command}>{summary(one)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function summary({ command: { commands, type } }: LogSlot): string {
  const text = TEXT.value;
  if (type === 'noop' || type === 'stop') return text[type];
  const shown = commands.slice(0, SHOWN_COMMANDS).map(commandText).join('; ');
  const hidden = commands.length - SHOWN_COMMANDS;
  return hidden > 0 ? shown + text.more(hidden) : shown;
}
