/** Animates one scenario step: its messages arrive, and then the resulting messages leave. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import type { Moment, Scene } from '../../course/engine/run.ts';
import { language } from '../app/language.ts';
import { Machines, type Packet, Packets, type Picture } from '../diagram/machines.tsx';
import { eachFrame, isStill } from './motion.ts';
import { lookOf, pictureOf } from './scene-machines.ts';

const MOVE_MS = 1100;
/**
 * Where messages are drawn, as fractions of the distance from sender to receiver. `QUEUE_SHARE` is
 * the spacing between undelivered messages.
 */
const WAITING_SHARE = 0.42;
const QUEUE_SHARE = 0.12;
const ARRIVED_SHARE = 0.92;
const LOST_SHARE = 0.62;

interface StepProps {
  readonly scene: Scene;
  /** Number of the scenario's actions applied so far. */
  readonly step: number;
  readonly label: string;
  /** Index of the event whose message appears in the caption. */
  readonly row?: number | undefined;
  readonly speed?: number;
  readonly isPlain?: boolean;
}

export function StepPicture(props: StepProps): JSX.Element {
  const { isPlain, label, scene } = props;
  const picture = useMemo(() => pictureOf(scene, isPlain), [scene, language.value]);
  const states = picture.machines.map(({ lines, name }) => [name, ...lines].join(' '));
  const { from, text = '', to } = scene.moments[props.row ?? -1] ?? {};
  return (
    <div>
      <Machines {...picture} label={`${label}: ${states.join('; ')}`}>
        <MovingPackets key={props.step} {...props} places={picture.places} />
      </Machines>
      {isPlain !== true && (
        <p class={`machines-caption machines-${lookOf(text).kind}`}>
          {to !== undefined && `${from} → ${to}: ${text}`}
        </p>
      )}
    </div>
  );
}

function MovingPackets(props: StepProps & Pick<Picture, 'places'>): JSX.Element {
  const { places, row, scene, speed = 1, step } = props;
  const progress = useSignal(isStill.value ? 1 : 0);
  useLayoutEffect(() => {
    const stop = eachFrame((elapsedMs) => {
      progress.value = Math.min(1, progress.value + (elapsedMs * speed) / MOVE_MS);
      if (progress.value === 1) stop();
    });
    return stop;
  }, []);
  const isOfStep = (moment: Moment | undefined): boolean => moment?.action === step - 1;
  const arrivals = scene.moments.flatMap((moment, at) =>
    isOfStep(moment) && moment.kind !== 'action' ? [{ ...moment, at }] : [],
  );
  const arriving = Math.min(1, 2 * progress.value);
  const leaving = arrivals.length === 0 ? arriving : 2 * progress.value - 1;
  const arrived = arrivals.flatMap(({ at, from = '', kind, response, text, to = '' }): Packet[] => {
    // A response leaves only when the message that completes it has arrived.
    const moved = response === undefined ? arriving : leaving;
    if (moved < 0) return [];
    const goal = kind === 'lost' ? LOST_SHARE : ARRIVED_SHARE;
    return [
      {
        id: `moment-${at}`,
        from,
        to,
        ...lookOf(text),
        share: WAITING_SHARE + eased(moved) * (goal - WAITING_SHARE),
        isLost: kind !== 'arrives' && arriving === 1,
        isMain: at === row,
      },
    ];
  });
  const waiting = scene.inFlight.flatMap(({ from, id, sentAt, text, to }, index): Packet[] => {
    const ahead = scene.inFlight
      .slice(0, index)
      .filter((one) => one.from === from && one.to === to);
    const moved = isOfStep(scene.moments[sentAt]) ? leaving : 1;
    const share = eased(moved) * Math.max(0, WAITING_SHARE - QUEUE_SHARE * ahead.length);
    return moved < 0 ? [] : [{ id, from, to, ...lookOf(text), share }];
  });
  return <Packets packets={[...waiting.toReversed(), ...arrived]} places={places} />;
}

function eased(progress: number): number {
  return progress * (2 - progress);
}
