/** Filters the steps by text, by replica and by kind. */
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { language, texts } from '../app/language.ts';
import type { CursorProps } from './cursor.ts';
import type { Filter } from './filter.ts';
import { EVERYONE, type Kind, KINDS } from './recording.ts';
import { STEP_WORDS } from './step-words.ts';

const TEXT = texts(
  {
    filter: 'Filter',
    search: 'Search',
    replica: 'Replica',
    all: 'All',
    examples: { simulator: 'slot 5, a ballot, a key', torture: 'C3, a key, unknown' },
    count: (shown: number, all: number) => `${shown} of ${all} steps shown`,
    searching: 'Searching…',
    kinds: {
      message: 'Messages',
      heartbeat: 'Heartbeats',
      client: 'Clients',
      chosen: 'Chosen slots',
      role: 'Roles and restarts',
      storage: 'Storage',
      status: 'Status reports',
      fault: 'Faults',
    },
  },
  {
    filter: '筛选',
    search: '搜索',
    replica: '副本',
    all: '全部',
    examples: { simulator: '槽位 5、提案编号或键', torture: 'C3、键或 unknown' },
    count: (shown: number, all: number) => `共 ${all} 步，显示 ${shown} 步`,
    searching: '正在搜索…',
    kinds: {
      message: '消息',
      heartbeat: '心跳',
      client: '客户端',
      chosen: '被选定的槽位',
      role: '角色与重启',
      storage: '存储',
      status: '状态报告',
      fault: '故障',
    },
  },
);

export function FilterForm({ cursor }: CursorProps): JSX.Element {
  const { filter, recording, shown } = cursor;
  const { hidden, lane, search } = filter.value;
  const words = TEXT.value;
  const stepWords = STEP_WORDS[language.value];
  useLayoutEffect(() => cursor.search(stepWords), [cursor, filter.value, stepWords]);
  const change = (part: Partial<Filter>): void => {
    filter.value = { ...filter.value, ...part };
  };
  const toggle = (kind: Kind): void =>
    change({
      hidden: hidden.includes(kind) ? hidden.filter((one) => one !== kind) : [...hidden, kind],
    });
  return (
    <div class="row runs-filter" role="search" aria-label={words.filter}>
      <label>
        {words.search}
        <input
          type="search"
          placeholder={words.examples[recording.source]}
          value={search}
          onInput={({ currentTarget }) => change({ search: currentTarget.value })}
        />
      </label>
      <label>
        {words.replica}
        <select
          value={lane}
          onChange={({ currentTarget }) => change({ lane: currentTarget.value })}
        >
          <option value={EVERYONE}>{words.all}</option>
          {recording.replicas.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <span class="hint" role="status">
        {cursor.isSearching.value
          ? words.searching
          : words.count(shown.value.length, recording.steps.length)}
      </span>
      <div>
        {KINDS.filter((kind) => recording.kinds.has(kind)).map((kind) => (
          <label key={kind}>
            <input type="checkbox" checked={!hidden.includes(kind)} onChange={() => toggle(kind)} />
            {words.kinds[kind]}
          </label>
        ))}
      </div>
    </div>
  );
}
