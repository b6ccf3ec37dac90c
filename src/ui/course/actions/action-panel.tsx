/** The panel of actions that the user can take in a scenario, with branch switching and undo. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { texts } from '../../app/language.ts';
import { Notice } from '../../app/notice.tsx';
import { Choices } from '../choices.tsx';
import type { Player } from '../player.ts';
import { isLog } from '../scene-drawing.ts';
import { MAX_STEPS, MAX_TICKS, sharedSteps } from '../timeline.ts';
import { Clients } from './clients.tsx';
import { Clock } from './clock.tsx';
import { Links } from './links.tsx';
import { Messages } from './messages.tsx';
import { Processes } from './processes.tsx';
import { Proposal } from './proposal.tsx';
import { Rules } from './rules.tsx';

const TEXT = texts(
  {
    title: 'Your turn',
    messages: 'Messages',
    propose: 'Propose',
    clients: 'Clients',
    processes: 'Processes',
    links: 'Links',
    clock: 'Clock',
    rules: 'Rules',
    undo: 'Undo',
    branch: 'Branch',
    original: 'The scenario',
    own: (branch: number, step: number) => `Branch ${branch}, after step ${step}`,
    full: `A story can have at most ${MAX_STEPS} steps and ${MAX_TICKS} ticks. Go back, or undo.`,
  },
  {
    title: '你来操作',
    messages: '消息',
    propose: '提议',
    clients: '客户端',
    processes: '进程',
    links: '链路',
    clock: '时钟',
    rules: '规则',
    undo: '撤销',
    branch: '分支',
    original: '原场景',
    own: (branch, step) => `分支 ${branch}（第 ${step} 步之后）`,
    full: `一段演示最多 ${MAX_STEPS} 步、${MAX_TICKS} 个时钟周期。请后退或撤销。`,
  },
);

const NAMES = ['messages', 'propose', 'clients', 'processes', 'links', 'clock', 'rules'] as const;
const PANELS = {
  messages: Messages,
  propose: Proposal,
  clients: Clients,
  processes: Processes,
  links: Links,
  clock: Clock,
  rules: Rules,
};

export function ActionPanel({ player }: { readonly player: Player }): JSX.Element {
  const words = TEXT.value;
  const open = useSignal(firstPanel(player));
  const Panel = PANELS[open.value];
  const unused = player.scenario.setting.hasClients === true ? 'propose' : 'clients';
  const box = useRef<HTMLDivElement>(null);
  // Keep the focus in the panel if an action removes the button that was focused.
  const hadFocus = box.current?.contains(document.activeElement) === true;
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement === document.body) box.current?.focus();
  });
  return (
    <section class="course-actions" aria-label={words.title}>
      <div class="course-actions-head">
        <h2>{words.title}</h2>
        <Branches player={player} />
        <button
          type="button"
          class="small"
          aria-disabled={player.timeline.value.before === undefined}
          onClick={() => player.undo()}
        >
          {words.undo}
        </button>
      </div>
      <Choices
        label={words.title}
        chosen={open}
        options={NAMES.filter((name) => name !== unused).map((name) => [name, words[name]])}
      />
      {player.isFull.value && <Notice tone="bad">{words.full}</Notice>}
      <div class="course-panel" ref={box} tabIndex={-1} role="group" aria-label={words[open.value]}>
        <Panel player={player} scene={player.scene.value} />
      </div>
    </section>
  );
}

/** Picks the action panel to show first. If nothing has happened yet, it is one to start a run. */
function firstPanel({ actions, scene }: Player): (typeof NAMES)[number] {
  if (actions.value.length > 0) return 'messages';
  return isLog(scene.value) ? 'processes' : 'propose';
}

function Branches({ player }: { readonly player: Player }): JSX.Element | null {
  const { branch, branches } = player.timeline.value;
  const words = TEXT.value;
  if (branches.length === 1) return null;
  return (
    <select
      aria-label={words.branch}
      value={branch}
      onChange={({ currentTarget }) => player.switchTo(Number(currentTarget.value))}
    >
      {branches.map((actions, index) => {
        const shared = branches.slice(0, index).map((older) => sharedSteps(older, actions));
        return (
          <option key={index} value={index}>
            {index === 0
              ? words.original
              : words.own(index, Math.max(0, Math.max(...shared) - player.firstStep))}
          </option>
        );
      })}
    </select>
  );
}
