/** `#/log` tails the log, and `#/log/120` shows one slot and how it was chosen. */
import type { JSX } from 'preact';
import { positionIn } from '../app/count-input.ts';
import { texts } from '../app/language.ts';
import { linkTo, route } from '../app/route.ts';
import { may, tokenChanges } from '../kit/access.ts';
import { READ_CLUSTER, Screen } from '../kit/screen.tsx';
import { FollowerNote } from './follower-note.tsx';
import { LogList } from './log-list.tsx';
import { SlotPage } from './slot-page.tsx';
import { TryWrite } from './try-write.tsx';

const TEXT = texts(
  {
    title: 'Log',
    about:
      'What the replicas agreed on, slot by slot. Every replica executes the same commands in this order.',
    jump: 'Go to slot',
    go: 'Go',
  },
  {
    title: '日志',
    about: '日志记录了每个槽位上达成共识的命令，所有副本都按此顺序执行。',
    jump: '跳转到槽位',
    go: '跳转',
  },
);

export function Log(): JSX.Element {
  const text = TEXT.value;
  const [, slot] = route.value.path;
  if (slot !== undefined && isWhole(slot)) return <SlotPage key={slot} slot={Number(slot)} />;
  const to = route.value.query.get('to');
  return (
    <Screen title={text.title} needs={[READ_CLUSTER]}>
      <p>{text.about}</p>
      {may({ allow: 'write', part: 'keys' }) && <TryWrite />}
      <form class="row log-jump" onSubmit={jump}>
        <label for="log-slot">{text.jump}</label>
        <input id="log-slot" inputMode="numeric" autocomplete="off" required />
        <button type="submit">{text.go}</button>
      </form>
      <FollowerNote />
      <LogList key={tokenChanges.value} to={to !== null && isWhole(to) ? Number(to) : undefined} />
    </Screen>
  );
}

function jump(event: SubmitEvent): void {
  event.preventDefault();
  if (!(event.currentTarget instanceof HTMLFormElement)) return;
  const input = event.currentTarget.querySelector('input');
  const slot = input === null ? undefined : positionIn(input);
  if (slot !== undefined) location.hash = linkTo(['log', `${slot}`]);
}

function isWhole(text: string): boolean {
  return /^[1-9]\d{0,15}$/.test(text);
}
