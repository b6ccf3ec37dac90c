/** Slots of the log as a table, each with a link to its own page. */
import type { JSX } from 'preact';
import { commandText } from '../../client/command-text.ts';
import { linkTo } from '../app/route.ts';
import { keyText } from '../keys/key-name.ts';
import { CommandOrigin, ForgottenNote, ResultBadge } from './command-facts.tsx';
import type { LogSlot } from './log-slot.ts';
import { TEXT } from './log-texts.ts';

const SHOWN_COMMANDS = 3;

export function LogTable({ slots }: { readonly slots: readonly LogSlot[] }): JSX.Element {
  const text = TEXT.value;
  const commands = slots.flatMap(({ command, state }) =>
    command.commands.map((one) => ({ command: one, isApplied: state === 'applied' })),
  );
  return (
    <>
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
              <td data-label={text.command}>
                <Summary slot={one} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <ForgottenNote of={commands} />
    </>
  );
}

function Summary({ slot: { command, state } }: { readonly slot: LogSlot }): JSX.Element {
  const text = TEXT.value;
  const { commands, type } = command;
  if (type === 'noop' || type === 'stop') return <>{text[type]}</>;
  const hidden = commands.slice(SHOWN_COMMANDS);
  const refused = hidden.filter(({ result }) => result === 'refused').length;
  return (
    <div>
      {commands.slice(0, SHOWN_COMMANDS).map((one, at) => (
        <div key={at}>
          {keyText(commandText(one))} <ResultBadge command={one} isApplied={state === 'applied'} />
          <CommandOrigin command={one} />
        </div>
      ))}
      {hidden.length > 0 && text.more(hidden.length, refused)}
    </div>
  );
}
