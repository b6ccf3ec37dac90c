/**
 * Explanations for the events of a run: a sentence, the Paxos rule, a paper citation and a source
 * line. This file covers the user's actions on the network, disks and rules. Protocol steps are
 * covered by `why-single-decree.ts`, `why-log.ts`, `why-clients.ts` and `why-server.ts`.
 */
import type { Why } from './run.ts';
import { SOURCE_LINES } from './source-lines.ts';
import { WHY_CLIENTS } from './why-clients.ts';
import { WHY_LOG } from './why-log.ts';
import { WHY_SERVER } from './why-server.ts';
import { WHY_SINGLE } from './why-single-decree.ts';
import type { Explanation, Language, SentenceParts } from './words.ts';

const MODEL = 'PMS 2.1';

const WHY_FAULTS = {
  lost: {
    paper: MODEL,
    source: SOURCE_LINES.anyLoss,
    en: () => 'A network may lose any message. Paxos stays correct, and somebody has to ask again.',
    'zh-CN': () => '网络可能丢失任何消息。Paxos 仍然正确，只是要有谁再问一次。',
  },
  linkCut: {
    paper: MODEL,
    source: SOURCE_LINES.anyLoss,
    en: () => 'The link is cut, so the message is lost on its way.',
    'zh-CN': () => '这条链路断开了，消息在路上丢失。',
  },
  isDown: {
    paper: MODEL,
    source: SOURCE_LINES.anyLoss,
    en: ({ who }) => `${who} is down, so nobody receives the message.`,
    'zh-CN': ({ who }) => `${who} 已停机，没有谁收到这条消息。`,
  },
  delayed: {
    paper: MODEL,
    source: SOURCE_LINES.anyLoss,
    en: () => 'A message may take any time, and others may overtake it.',
    'zh-CN': () => '消息可能在路上耽搁任意长的时间，也可能被别的消息超过。',
  },
  crashes: {
    paper: MODEL,
    source: SOURCE_LINES.acceptorRecord,
    en: ({ who }) =>
      `${who} stops and forgets everything that is not on its disk. What an acceptor promised and accepted is there.`,
    'zh-CN': ({ who }) =>
      `${who} 停机，不在磁盘上的一切都忘了。接受者承诺过什么、接受过什么，都在磁盘上。`,
  },
  restarts: {
    paper: MODEL,
    source: SOURCE_LINES.acceptorRecord,
    en: ({ who }) => `${who} starts again with what its disk holds.`,
    'zh-CN': ({ who }) => `${who} 用磁盘上的内容重新启动。`,
  },
  wiped: {
    paper: MODEL,
    source: SOURCE_LINES.acceptorRecord,
    en: ({ who }) =>
      `${who} has lost its disk. If it takes part again as if nothing had happened, it may break what it promised.`,
    'zh-CN': ({ who }) => `${who} 丢失了磁盘。如果它若无其事地继续参与，就可能违背自己的承诺。`,
  },
  pauses: {
    paper: MODEL,
    source: SOURCE_LINES.anyLoss,
    en: ({ who }) =>
      `${who} does nothing for a while. To the others, this looks the same as a crash or a slow network.`,
    'zh-CN': ({ who }) => `${who} 暂时什么也不做。在别人看来，这和停机或网络缓慢没有区别。`,
  },
  resumes: {
    paper: MODEL,
    source: SOURCE_LINES.anyLoss,
    en: ({ who }) => `${who} continues, and does not notice that time has passed.`,
    'zh-CN': ({ who }) => `${who} 继续运行，并没有察觉时间已经过去。`,
  },
  cut: {
    paper: MODEL,
    source: SOURCE_LINES.anyLoss,
    en: () =>
      'From now on, nothing arrives over this link. The other direction is a link of its own.',
    'zh-CN': () => '从现在起，这条链路上什么都到不了。相反方向是另一条链路。',
  },
  healed: {
    paper: MODEL,
    source: SOURCE_LINES.anyLoss,
    en: () => 'Messages arrive over this link again.',
    'zh-CN': () => '这条链路上的消息又能到达了。',
  },
  stopsItself: {
    source: SOURCE_LINES.assertion,
    en: ({ value, who }) =>
      `${who} has noticed something that cannot happen in Paxos ("${value}"). It stops, because continuing could do more harm.`,
    'zh-CN': ({ value, who }) =>
      `${who} 发现了 Paxos 中不可能发生的事（“${value}”）。它停了下来，因为继续运行可能造成更大的损害。`,
  },
  retryRule: {
    paper: 'PMS 2.4',
    source: SOURCE_LINES.backOff,
    en: () =>
      'Paxos does not say when a refused proposer tries again. That decides whether they obstruct each other for ever.',
    'zh-CN': () => 'Paxos 没有规定被拒绝的提议者何时重试，而这决定了它们会不会永远互相妨碍。',
  },
  breaksRemember: {
    paper: MODEL,
    source: SOURCE_LINES.acceptorRecord,
    en: () =>
      'From now on, acceptors write nothing to their disks. After a restart they have forgotten what they promised and accepted.',
    'zh-CN': () =>
      '从现在起，接受者什么都不写入磁盘。重启之后，它们忘了自己承诺过什么、接受过什么。',
  },
  breaksMajority: {
    paper: MODEL,
    source: SOURCE_LINES.countPromises,
    en: () =>
      'From now on, one acceptor is enough to decide. Two quorums then need not have an acceptor in common.',
    'zh-CN': () => '从现在起，一个接受者就能决定。这样，两次决定之间就不一定有共同的接受者。',
  },
  breaksInherit: {
    paper: 'PMS 2.2, P2c',
    source: SOURCE_LINES.chooseValue,
    en: () =>
      'From now on, proposers do not look at what promises report, and always propose their own value.',
    'zh-CN': () => '从现在起，提议者不看承诺里报告了什么，总是提议自己的值。',
  },
  breaksPromise: {
    paper: 'PMS 2.2, P1a',
    source: SOURCE_LINES.refuseAccept,
    en: () => 'From now on, acceptors accept whatever they are sent, also below their promise.',
    'zh-CN': () => '从现在起，接受者来者不拒，编号低于承诺也照样接受。',
  },
  breaksBind: {
    paper: 'PMS 2.2',
    source: SOURCE_LINES.accept,
    en: () =>
      'From now on, accepting a ballot does not promise it, and acceptors keep only their last vote.',
    'zh-CN': () => '从现在起，接受一个编号不再算作承诺它，而且接受者只记得最后投的一票。',
  },
  acceptsUnbound: {
    paper: 'PMS 2.2',
    source: SOURCE_LINES.accept,
    en: ({ ballot, value, who }) =>
      `${who} accepts '${value}' in ballot ${ballot}, in place of any earlier vote. The rule is broken, so its promise stays as it was.`,
    'zh-CN': ({ ballot, value, who }) =>
      `${who} 在编号 ${ballot} 下接受 '${value}'，先前若投过票，就此被覆盖。规则已被破坏，所以它的承诺保持不变。`,
  },
  decidesAlone: {
    paper: MODEL,
    source: SOURCE_LINES.countPromises,
    en: ({ who }) =>
      `One acceptor is enough for ${who} while the rule is broken. Another one may have decided something else.`,
    'zh-CN': ({ who }) =>
      `规则被破坏时，${who} 只听一个接受者就够了。另一个接受者可能已作出别的决定。`,
  },
  ignoresReports: {
    paper: 'PMS 2.2, P2c',
    source: SOURCE_LINES.chooseValue,
    en: ({ who }) =>
      `${who} does not look at what the promises report, because the rule is broken. It proposes its own value, whatever may be chosen.`,
    'zh-CN': ({ who }) =>
      `规则已被破坏，${who} 不看承诺里报告了什么。不管什么可能已被选定，它都提议自己的值。`,
  },
  acceptsBelowPromise: {
    paper: 'PMS 2.2, P1a',
    source: SOURCE_LINES.refuseAccept,
    en: ({ ballot, promised, who }) =>
      `${who} has promised ballot ${promised} and would have to refuse ballot ${ballot}. But the rule is broken, so it accepts.`,
    'zh-CN': ({ ballot, promised, who }) =>
      `${who} 承诺过编号 ${promised}，本应拒绝编号 ${ballot}。但规则已被破坏，它照样接受。`,
  },
  mends: {
    paper: 'PMS 2.2',
    source: SOURCE_LINES.anyLoss,
    en: () => 'The rule holds again. What went wrong before is not undone.',
    'zh-CN': () => '这条规则重新生效，但先前造成的错误不会撤销。',
  },
} as const satisfies Readonly<Record<string, Explanation>>;

const EXPLANATIONS = { ...WHY_SINGLE, ...WHY_LOG, ...WHY_CLIENTS, ...WHY_SERVER, ...WHY_FAULTS };

export interface Reason extends Partial<SentenceParts> {
  readonly name: keyof typeof EXPLANATIONS;
}

const NOBODY: SentenceParts = {
  who: '',
  ballot: '',
  promised: '',
  value: '',
  own: '',
  have: 0,
  need: 0,
};

export function explain({ name, ...details }: Reason, language: Language): Why {
  const { en, 'zh-CN': chinese, ...why }: Explanation = EXPLANATIONS[name];
  const tell = language === 'en' ? en : chinese;
  return { ...why, name, sentence: tell({ ...NOBODY, ...details }) };
}
