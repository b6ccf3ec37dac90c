/** Explains the current step, with references to the paper and the source code. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Action, Why } from '../../course/engine/run.ts';
import { PAPERS } from './papers.ts';
import type { Player } from './player.ts';

/** Line numbers of quoted source lines, by file and text. Injected by `scripts/bundle-ui.mjs`. */
declare const LINE_NUMBERS: Record<string, Record<string, number>>;

const TEXT = texts(
  {
    rule: 'Rule',
    chosen: ' This vote completes a quorum.',
    start: 'Nothing has happened yet.',
    time: 'Time passes, and no message arrives.',
    backOff: 'From now on, refused proposers retry in another way.',
    shown: (type: string) => `From now on, "${type}" messages are delivered and drawn.`,
    hidden: (type: string) => `From now on, "${type}" messages are left out.`,
  },
  {
    rule: '规则',
    chosen: '加上这一票，就构成了多数派。',
    start: '还没有发生任何事。',
    time: '时间流逝，没有消息到达。',
    backOff: '从现在起，被拒绝的提议者改用另一种方式重试。',
    shown: (type) => `从现在起，${type} 消息会被送达并画出。`,
    hidden: (type) => `从现在起，略去 ${type} 消息。`,
  },
);

export function Explanation(props: {
  readonly player: Player;
  readonly hasSources?: boolean;
}): JSX.Element {
  const { hasSources = false, player } = props;
  const { chosen, why } = player.scene.value.moments[player.row.value ?? -1] ?? {};
  return (
    <div class="course-why">
      <p aria-live={player.isPlaying.value ? 'off' : 'polite'} aria-atomic="true">
        {why?.rule !== undefined && (
          <span class="course-rule">{`${TEXT.value.rule} ${why.rule}`}</span>
        )}{' '}
        {why?.sentence ?? silentStep(player.past.value.slice(player.firstStep).at(-1))}
        {chosen !== undefined && TEXT.value.chosen}
      </p>
      {hasSources && why !== undefined && <Sources why={why} />}
    </div>
  );
}

function Sources({ why: { paper, source } }: { readonly why: Why }): JSX.Element {
  const { title, url } = paper?.startsWith('PML') === true ? PAPERS.live : PAPERS.simple;
  const line = LINE_NUMBERS[source.file]?.[source.code];
  return (
    <div class="course-sources">
      {paper !== undefined && (
        <a href={url} target="_blank" rel="noreferrer">
          {paper.replace(/^PM[SL] /, `${title} §`)}
        </a>
      )}
      <span>{line === undefined ? source.file : `${source.file}:${line}`}</span>
      <code>{source.code}</code>
    </div>
  );
}

/** Describes a step that adds no row to the diagram. */
function silentStep(action: Action | undefined): string {
  const words = TEXT.value;
  if (action === undefined) return words.start;
  if (action.type === 'show') return words.shown(action.messages);
  if (action.type === 'hide') return words.hidden(action.messages);
  return action.type === 'backOff' ? words.backOff : words.time;
}
