/** Buttons that send commands to each process or inject faults into it. */
import type { JSX } from 'preact';
import { texts } from '../../app/language.ts';
import type { PanelProps } from './panel-props.ts';

const TEXT = texts(
  {
    campaign: 'New ballot',
    retransmit: 'Send again',
    ask: 'Ask for votes',
    crash: 'Crash',
    restart: 'Restart',
    wipe: 'Wipe disk',
    copy: 'Copy disk',
    restore: 'Restore the copy',
    replace: 'Change the members',
    pause: 'Pause',
    resume: 'Resume',
    hint: 'A crash keeps the disk. Messages to a paused process wait.',
  },
  {
    campaign: '发起新一轮',
    retransmit: '重发',
    ask: '询问投票',
    crash: '崩溃',
    restart: '重启',
    wipe: '清空磁盘',
    copy: '拷贝磁盘',
    restore: '还原旧磁盘',
    replace: '替换成员',
    pause: '暂停',
    resume: '恢复',
    hint: '崩溃不影响磁盘。进程暂停期间，发给它的消息会一直等着。',
  },
);

const OFFERED = [
  'campaign',
  'retransmit',
  'ask',
  'crash',
  'restart',
  'pause',
  'resume',
  'wipe',
  'copy',
  'restore',
  'replace',
] as const;

export function Processes({ player, scene }: PanelProps): JSX.Element {
  const offeredTo = (who: string) =>
    OFFERED.filter((type) =>
      scene.possible.some((action) => action.type === type && action.who === who),
    );
  return (
    <>
      {scene.actors.map(({ name: who }) => (
        <div key={who} class="course-offer" role="group" aria-label={who}>
          <b>{who}</b>
          <div>
            {offeredTo(who).map((type) => (
              <button
                key={type}
                type="button"
                class="small quiet"
                onClick={() => player.perform({ type, who })}
              >
                {TEXT.value[type]}
              </button>
            ))}
          </div>
        </div>
      ))}
      <p class="hint">{TEXT.value.hint}</p>
    </>
  );
}
