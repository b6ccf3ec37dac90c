/** A full page for the live cluster simulation, where the user can also break Paxos rules. */
import { useComputed } from '@preact/signals';
import type { JSX } from 'preact';
import { BY_HAND } from '../../../course/catalogue.ts';
import type { LiveStory } from '../../../course/live/live-link.ts';
import { language } from '../../app/language.ts';
import { linkTo } from '../../app/route.ts';
import { RuleSwitches } from '../actions/rules.tsx';
import { useAddressBar } from '../address-bar.ts';
import { Share, type Shared } from '../share.tsx';
import { type LivePlayer, useLivePlayer } from './live-player.ts';
import { TEXT } from './live-texts.ts';
import { recentDrawing } from './live-views.tsx';
import { LivingCluster } from './living-cluster.tsx';

export function Sandbox({ story }: { readonly story?: LiveStory }): JSX.Element {
  const words = TEXT.value;
  const player = useLivePlayer(story);
  useAddressBar(player.address.value);
  const stop = (): Shared => {
    const tick = player.tick.value;
    player.goTo(tick);
    const drawing = recentDrawing(player);
    return { name: 'sandbox', title: words.sandbox, link: player.linkAt(tick), drawing };
  };
  return (
    <div class="live-sandbox">
      <header class="course-heading">
        <h1 tabIndex={-1}>{words.sandbox}</h1>
        <Share stop={stop} />
        <p>{words.about}</p>
      </header>
      <LivingCluster player={player}>
        <details>
          <summary>{words.rules}</summary>
          <Rules player={player} />
        </details>
        <button type="button" class="small" onClick={() => player.reset()}>
          {words.reset}
        </button>
      </LivingCluster>
      <p class="row">
        {words.byHand}
        {BY_HAND.map(({ name, title }) => (
          <a key={name} href={linkTo(['learn', name], { step: '0' })}>
            {title[language.value]}
          </a>
        ))}
      </p>
    </div>
  );
}

function Rules({ player }: { readonly player: LivePlayer }): JSX.Element {
  // Subscribe to the broken rules as a string: the array changes identity on every frame.
  void useComputed(() => player.frame.value.broken.join()).value;
  const { broken } = player.frame.peek();
  return <RuleSwitches broken={broken} perform={(action) => player.perform(action)} />;
}
