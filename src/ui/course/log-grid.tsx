/** Shows the Multi-Paxos log as a grid of slots and replicas. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Cell, Scene } from '../../course/engine/run.ts';

const TEXT = texts(
  {
    log: 'The log',
    slot: 'Slot',
    chosen: 'chosen',
    ballot: 'ballot',
    executed: 'executed',
    legend: 'A dashed cell is accepted. A cell with ✓ is learned and executed.',
  },
  {
    log: '日志',
    slot: '槽位',
    chosen: '被选定',
    ballot: '编号',
    executed: '已执行',
    legend: '虚线框表示已接受，✓ 表示已获知并执行。',
  },
);

/** Empty slots are drawn too, so that the grid keeps its shape while it fills. */
const MIN_SLOTS = 5;

export function LogGrid({ scene: { actors, log } }: { readonly scene: Scene }): JSX.Element {
  const words = TEXT.value;
  const slots = Array.from({ length: Math.max(MIN_SLOTS, log.length) }, (_, index) => log[index]);
  return (
    <div class="course-grid">
      <div class="scroll" tabIndex={0} role="group" aria-label={words.log}>
        <table>
          <thead>
            <tr>
              <th scope="col">{words.slot}</th>
              {slots.map((_, index) => (
                <th key={index} scope="col">
                  {index + 1}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {actors.map(({ name }, replica) => (
              <tr key={name}>
                <th scope="row">{name}</th>
                {slots.map((slot, index) => (
                  <SlotCell key={index} cell={slot?.cells[replica]} />
                ))}
              </tr>
            ))}
          </tbody>
          <tfoot>
            <tr>
              <th scope="row">{words.chosen}</th>
              {slots.map((slot, index) => (
                <ChosenCell key={index} slot={slot} />
              ))}
            </tr>
          </tfoot>
        </table>
      </div>
      <p class="course-legend">{words.legend}</p>
    </div>
  );
}

function ChosenCell({ slot }: { readonly slot: Scene['log'][number] | undefined }): JSX.Element {
  if (slot?.chosen === undefined) return <td>–</td>;
  if (slot.alsoChosen === undefined) return <td class="course-chosen">{slot.chosen}</td>;
  return <td class="course-alarm">{`${slot.chosen} ≠ ${slot.alsoChosen}`}</td>;
}

function SlotCell({ cell }: { readonly cell: Cell | undefined }): JSX.Element {
  if (cell === undefined || (cell.accepted === undefined && !cell.isApplied)) return <td>–</td>;
  const { accepted, isApplied } = cell;
  return (
    <td class={isApplied ? 'course-learned' : 'course-accepted'}>
      {accepted?.command}{' '}
      {isApplied && (
        <span role="img" aria-label={TEXT.value.executed}>
          ✓
        </span>
      )}
      {accepted !== undefined && <small>{`${TEXT.value.ballot} ${accepted.ballot}`}</small>}
    </td>
  );
}
