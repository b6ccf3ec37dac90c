/**
 * Two sequence diagrams of a write sent to a follower. They show the round trip saved when the
 * leader sends its own vote after the accept message.
 */
import type { JSX } from 'preact';
import { texts } from '../../app/language.ts';

const TEXT = texts(
  {
    follower: 'follower',
    leader: 'leader',
    usual: 'Only the leader counts votes: two round trips',
    shared: 'The follower counts too: one round trip',
    command: 'command',
    withVote: 'accept + my vote',
    chosen: 'chosen',
    told: 'It can answer its client.',
    counted: '2 of 3 votes: it can answer.',
    why: 'A client of a follower need not wait for the leader to count. A command is chosen as soon as a majority has it on disk (■), whoever knows that. Any later leader must ask one of these two replicas, and so finds the command. The follower now knows first, so the leader’s reads must wait for every slot whose vote it has sent.',
  },
  {
    follower: '跟随者',
    leader: '领导者',
    usual: '只有领导者计票：两次往返',
    shared: '跟随者也计票：一次往返',
    command: '命令',
    withVote: 'accept + 我的一票',
    chosen: '已选定',
    told: '可以回复客户端了。',
    counted: '三票已得两票，可以回复。',
    why: '连在跟随者上的客户端不必等领导者计票。只要多数派把命令写入了磁盘（■），它就已被选定，与谁知道这件事无关。以后的任何领导者都必然会问到这两个副本之一，从而发现这条命令。由于跟随者先知道结果，领导者处理读请求时，必须等它发出过票的槽位都执行完毕。',
  },
);

const FOLLOWER_X = 40;
const LEADER_X = 220;
const TOP = 35;
/** The vertical distance in the diagram between sending and receiving a message. */
const DELAY = 45;

export function SavedTrip(): JSX.Element {
  const { chosen, command, counted, shared, told, usual, why, withVote } = TEXT.value;
  return (
    <figure class="course-box course-saved">
      <Sequence title={usual} messages={[command, 'accept', 'accepted', chosen]} end={told} />
      <Sequence title={shared} messages={[command, withVote]} end={counted} />
      <figcaption>{why}</figcaption>
    </figure>
  );
}

/** The messages alternate in direction, starting at the follower. */
function Sequence(props: {
  readonly title: string;
  readonly messages: readonly string[];
  readonly end: string;
}): JSX.Element {
  const { end, messages, title } = props;
  const endY = TOP + messages.length * DELAY;
  const points = [...messages, end].map(
    (_, at) => `${at % 2 === 0 ? FOLLOWER_X : LEADER_X},${TOP + at * DELAY}`,
  );
  return (
    <div>
      <strong>{title}</strong>
      <svg viewBox={`0 0 260 ${endY + 35}`} role="img" aria-label={[...messages, end].join(', ')}>
        <text x={FOLLOWER_X} y={18}>
          {TEXT.value.follower}
        </text>
        <text x={LEADER_X} y={18}>
          {TEXT.value.leader}
        </text>
        <path d={`M${FOLLOWER_X} 25V${endY + 8}M${LEADER_X} 25V${endY + 8}`} />
        <polyline points={points.join(' ')} />
        <rect x={LEADER_X - 5} y={TOP + DELAY - 5} width={10} height={10} />
        <rect x={FOLLOWER_X - 5} y={TOP + 2 * DELAY - 5} width={10} height={10} />
        {messages.map((message, at) => (
          <text key={message} x={130} y={TOP + (at + 0.6) * DELAY}>
            {at % 2 === 0 ? `${message} →` : `← ${message}`}
          </text>
        ))}
        <text x={110} y={endY + 26}>
          {end}
        </text>
      </svg>
    </div>
  );
}
