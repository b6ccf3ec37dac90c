/** The page for one log slot: its commands, who accepted it, and a diagram of the write. */
import { useSignal, useSignalEffect } from '@preact/signals';
import type { JSX } from 'preact';
import { commandText } from '../../client/command-text.ts';
import type { Trace } from '../../client/routes/call.ts';
import { texts } from '../app/language.ts';
import { linkTo, route } from '../app/route.ts';
import { tokenChanges } from '../kit/access.ts';
import { client } from '../kit/connection.ts';
import { Failure } from '../kit/failure.tsx';
import { live } from '../kit/live.ts';
import { READ_CLUSTER, Screen } from '../kit/screen.tsx';
import { keyText } from '../keys/key-name.ts';
import { CommandOrigin, ForgottenNote, ResultBadge } from './command-facts.tsx';
import { FollowerNote } from './follower-note.tsx';
import type { LogSlot } from './log-slot.ts';
import { TEXT as SHARED } from './log-texts.ts';
import { WriteLanes } from './write-lanes.tsx';
import { traceInLink } from './write-trace.ts';

const TEXT = texts(
  {
    title: (slot: number) => `Slot ${slot}`,
    pages: 'Other slots',
    all: 'The whole log',
    before: (slot: number) => `Slot ${slot}`,
    epoch: 'Epoch',
    none: 'nobody that this replica knows of',
    content: 'What it holds',
    whole: 'The whole command',
    more: (count: number) => `${count} more commands share this slot.`,
    meanings: new Map([
      ['txn', 'All guards are judged first. Then one branch runs, in one revision.'],
      ['compact', 'Discards the history before this revision. It changes no key.'],
      ['firstRevision', 'Takes an empty store to revision 1, as clients of etcd expect.'],
      ['quotaSet', 'Sets one or both limits of a quota. The empty prefix is the whole store.'],
      ['quotaDelete', 'Deletes a quota. Its keys stay.'],
      ['tokenRenew', 'Gives a token a new secret, and restarts its time to live, if it has one.'],
      [
        'recordBackup',
        'Records the time of the last good backup, or a change of its destinations.',
      ],
    ]),
  },
  {
    title: (slot: number) => `槽位 ${slot}`,
    pages: '其他槽位',
    all: '完整日志',
    before: (slot: number) => `槽位 ${slot}`,
    epoch: '纪元',
    none: '当前副本没有相关记录',
    content: '内容',
    whole: '完整命令',
    more: (count: number) => `该槽位另有 ${count} 条命令。`,
    meanings: new Map([
      ['txn', '先判断所有条件，再执行其中一个分支，所有修改共用一个修订号。'],
      ['compact', '清理该修订号之前的历史版本，不影响键的当前值。'],
      ['firstRevision', '将空存储的修订号设为 1，以兼容 etcd 客户端。'],
      ['quotaSet', '设置配额的一项或两项上限。前缀为空表示整个存储。'],
      ['quotaDelete', '删除配额，已有的键不受影响。'],
      ['tokenRenew', '为令牌生成新密钥；如果设有有效期，则重新计时。'],
      ['recordBackup', '记录最近一次成功备份的时间，或备份目标的变更。'],
    ]),
  },
);

const SHOWN_COMMANDS = 100;

export function SlotPage({ slot }: { readonly slot: number }): JSX.Element {
  return (
    <Screen title={TEXT.value.title(slot)} needs={[READ_CLUSTER]}>
      <Slot key={tokenChanges.value} slot={slot} />
    </Screen>
  );
}

function Slot({ slot }: { readonly slot: number }): JSX.Element {
  const text = TEXT.value;
  const { failure, found } = useSlot(slot);
  const trace = traceInLink(route.value.query.get('trace'), slot);
  return (
    <div class="log">
      <nav class="row log-pages" aria-label={text.pages}>
        <a class="button small" href={linkTo(['log'])}>
          {text.all}
        </a>
        {slot > 1 && (
          <a class="button small" href={linkTo(['log', `${slot - 1}`])}>
            {text.before(slot - 1)}
          </a>
        )}
        <a class="button small" href={linkTo(['log', `${slot + 1}`])}>
          {text.before(slot + 1)}
        </a>
      </nav>
      {failure !== undefined && <Failure error={failure} />}
      {found !== undefined && <Facts found={found} trace={trace} />}
      {trace === undefined && <FollowerNote />}
      {(found !== undefined || trace !== undefined) && <WriteLanes found={found} trace={trace} />}
      {found !== undefined && <Commands found={found} />}
    </div>
  );
}

interface SlotFound {
  readonly found: LogSlot | undefined;
  readonly failure: unknown;
}

/** Polls until the slot is applied, then once more to pick up late votes. */
function useSlot(slot: number): SlotFound {
  const shown = useSignal<SlotFound>({ found: undefined, failure: undefined });
  useSignalEffect(() => {
    const { status } = live.value;
    const { found } = shown.peek();
    if (status !== undefined && found?.isSettled !== true) void read();
  });

  async function read(): Promise<void> {
    try {
      const found = await client.maintenance.logEntry(slot);
      const isSettled = shown.peek().found?.state === 'applied';
      shown.value = { found: { ...found, isSettled }, failure: undefined };
    } catch (failure) {
      shown.value = { ...shown.peek(), failure };
    }
  }
  return shown.value;
}

interface FactsProps {
  readonly found: LogSlot;
  readonly trace: Trace | undefined;
}

function Facts({ found, trace }: FactsProps): JSX.Element {
  const shared = SHARED.value;
  const { ballot, epoch, state } = found;
  const traced = trace?.accepted.map(({ id }) => id) ?? [];
  const acceptedBy = [...new Set([...found.acceptedBy, ...traced])].toSorted((a, b) => a - b);
  return (
    <dl class="facts">
      <dt>{shared.state}</dt>
      <dd>{shared.states.get(state) ?? state}</dd>
      <dt>{shared.ballot}</dt>
      <dd>{`${ballot.round}.${ballot.leader}`}</dd>
      <dt>{shared.acceptedBy}</dt>
      <dd>{acceptedBy.length === 0 ? TEXT.value.none : acceptedBy.join(', ')}</dd>
      <dt>{TEXT.value.epoch}</dt>
      <dd>{epoch}</dd>
    </dl>
  );
}

function Commands({ found }: { readonly found: LogSlot }): JSX.Element {
  const { commands, type } = found.command;
  const text = TEXT.value;
  const hidden = commands.length - SHOWN_COMMANDS;
  const isApplied = found.state === 'applied';
  return (
    <section aria-labelledby="log-content">
      <h2 id="log-content">{text.content}</h2>
      {(type === 'noop' || type === 'stop') && <p>{SHARED.value[type]}</p>}
      <ul class="log-commands">
        {commands.slice(0, SHOWN_COMMANDS).map((command, at) => (
          <li key={at}>
            <details>
              <summary>
                {keyText(commandText(command))}{' '}
                <ResultBadge command={command} isApplied={isApplied} />{' '}
                <span class="hidden-text">{text.whole}</span>
              </summary>
              <Meaning op={String(command['op'])} />
              <pre tabIndex={0}>
                <code>{JSON.stringify(command, undefined, 2)}</code>
              </pre>
            </details>
            <CommandOrigin command={command} />
          </li>
        ))}
      </ul>
      <ForgottenNote of={commands.map((command) => ({ command, isApplied }))} />
      {hidden > 0 && <p>{text.more(hidden)}</p>}
    </section>
  );
}

/** Explains a log command whose name is not self-explanatory. */
function Meaning({ op }: { readonly op: string }): JSX.Element | null {
  const meaning = TEXT.value.meanings.get(op);
  return meaning === undefined ? null : <p>{meaning}</p>;
}
