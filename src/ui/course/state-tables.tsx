/** Shows the state of each process, in one table per Paxos role. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Scene, Table } from '../../course/engine/run.ts';
import { ROLE_NAMES } from './scene-drawing.ts';

const TEXT = texts(
  {
    disk: 'on disk',
    durable: 'on disk, survives a crash',
    changed: 'changed in this step',
    down: 'down',
    paused: 'paused',
  },
  {
    disk: '在磁盘上',
    durable: '已写入磁盘，崩溃后仍在',
    changed: '本步有变化',
    down: '已停机',
    paused: '已暂停',
  },
);

export function StateTables({ scene: { actors, tables } }: { readonly scene: Scene }): JSX.Element {
  const roles = [...new Set(actors.map(({ role }) => role))];
  return (
    <div class="course-state">
      {roles.map((role) => (
        <RoleTable
          key={role}
          name={ROLE_NAMES.value[role]}
          tables={tables.filter((_, index) => actors[index]?.role === role)}
        />
      ))}
      <p class="course-legend">
        <span>
          <Disk /> {TEXT.value.durable}
        </span>
        <mark>{TEXT.value.changed}</mark>
      </p>
    </div>
  );
}

function RoleTable({
  name,
  tables,
}: {
  readonly name: string;
  readonly tables: readonly Table[];
}): JSX.Element {
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label={name}>
      <table>
        <thead>
          <tr>
            <th scope="col">{name}</th>
            {tables[0]?.rows.map((column, index) => (
              <th key={index} scope="col">
                {column.name} {tables.every(({ rows }) => rows[index]?.isDurable) && <Disk />}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {tables.map((table) => (
            <ProcessRow key={table.who} table={table} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function ProcessRow({
  table: { isPaused, isUp, rows, who },
}: {
  readonly table: Table;
}): JSX.Element {
  return (
    <tr>
      <th scope="row">
        {who} {!isUp && <span class="badge bad">{TEXT.value.down}</span>}
        {isPaused && <span class="badge warn">{TEXT.value.paused}</span>}
      </th>
      {rows.map(({ isNew, value }, index) => (
        <td key={index}>{isNew ? <mark>{value}</mark> : value}</td>
      ))}
    </tr>
  );
}

function Disk(): JSX.Element {
  return (
    <svg class="course-disk" viewBox="0 0 16 16" role="img" aria-label={TEXT.value.disk}>
      <ellipse cx="8" cy="4" rx="6" ry="2.5" />
      <path d="M2 4v8a6 2.5 0 0 0 12 0V4M2 8a6 2.5 0 0 0 12 0" />
    </svg>
  );
}
