/**
 * Converts a trace's events into steps, while tracking each replica's state. Simulator events are
 * documented in docs/internals/histories.md, and torture-test events in
 * docs/learn/recorded-runs.md.
 */
import {
  type Fields,
  fieldsIn,
  invalid,
  listIn,
  numberIn,
  optionalTextIn,
  textIn,
  TraceError,
  wordIn,
} from './fields.ts';
import { describeMessage, proposalIn, proposalText } from './message-text.ts';
import {
  CLIENTS,
  type ClusterState,
  EVERYONE,
  type Kind,
  type Recording,
  type ReplicaState,
  type Step,
} from './recording.ts';
import { Refusals } from './refusals.ts';

const MAX_REPLICAS = 64;
/** Maps a client call's outcome to its description template. Other outcomes use a generic one. */
const RETURNS = new Map<unknown, string>(
  ['applied', 'read', 'ok', 'unknown'].map((outcome) => [outcome, `return ${outcome}`]),
);

type NewStep = Omit<Step, 'atMs' | 'state'>;

export class StepBuilder {
  readonly #steps: Step[] = [];
  readonly #kinds = new Set<Kind>();
  readonly #faults: number[] = [];
  readonly #elections: number[] = [];
  readonly #violations: number[] = [];
  readonly #lanes = new Map<number, string>();
  /** Sent messages by number. A message can produce several steps, one per delivery or loss. */
  readonly #messages = new Map<number, NewStep>();
  readonly #underWay = new Set<NewStep>();
  readonly #refusals = new Refusals();
  #state: ClusterState = { replicas: {}, faults: new Map() };
  #atMs = 0;

  /** Processes the next trace event. Throws `TraceError` if it is invalid. */
  take(event: Fields): void {
    const atMs = numberIn(event, 'atMs');
    if (atMs < this.#atMs)
      throw new TraceError('Its time is before that of the line above.', '它的时间早于上一行。');
    this.#atMs = atMs;
    switch (event['type']) {
      case 'sent':
        return this.#sent(event);
      case 'delivered':
        return this.#add({
          ...this.#arrival(event),
          ...(event['repeated'] === true && { note: 'repeated' }),
        });
      case 'lost':
        return this.#add({
          ...this.#arrival(event),
          end: 'lost',
          note: wordIn(event, 'why', ['chance', 'cut', 'down']),
        });
      case 'chosen':
        return this.#add({
          kind: 'chosen',
          topic: 'chosen',
          ...proposalIn(event),
          on: this.#laneIn(event),
          text: proposalText(event),
        });
      case 'invoke':
      case 'return':
        return this.#call(event);
      case 'replica':
        return this.#replica(event);
      case 'world':
        return this.#world(event);
      case 'fault':
        return this.#fault(event);
      case 'status':
        return this.#status(event);
      case 'silent':
        return this.#add(
          { kind: 'role', topic: 'silent', on: this.#laneIn(event), text: 'reports no status' },
          { life: 'silent' },
        );
      case 'violation':
        this.#violations.push(this.#steps.length);
        return this.#add({
          kind: 'violation',
          topic: 'violation',
          quote: textIn(event, 'invariant'),
          on: EVERYONE,
          text: textIn(event, 'invariant'),
          detail: textIn(event, 'text'),
        });
      default:
        throw invalid('type');
    }
  }

  /**
   * Completes the recording. Messages still in flight are appended as final steps, because sending
   * one of them may be what violated an invariant.
   */
  finish(): Omit<Recording, 'source' | 'seed'> {
    for (const message of this.#underWay) this.#add({ ...message, end: 'under way' });
    return {
      replicas: [...this.#lanes].toSorted(([a], [b]) => a - b).map(([, lane]) => lane),
      steps: this.#steps,
      kinds: this.#kinds,
      faults: this.#faults,
      elections: this.#elections,
      violations: this.#violations,
    };
  }

  #sent(event: Fields): void {
    const from = this.#laneIn(event, 'from');
    const body = fieldsIn(event, 'body');
    const message = {
      from,
      on: this.#laneIn(event, 'to'),
      sent: { atMs: this.#atMs, after: this.#steps.length - 1 },
      ...describeMessage(body),
      ...(body['type'] === 'rejected' && {
        refusal: this.#refusals.of(from, textIn(body, 'ballot'), textIn(body, 'promised')),
      }),
    };
    this.#messages.set(numberIn(event, 'message'), message);
    this.#underWay.add(message);
  }

  #arrival(event: Fields): NewStep {
    const number = numberIn(event, 'message');
    const message = this.#messages.get(number);
    if (message === undefined)
      throw new TraceError(`Message ${number} was never sent.`, `消息 ${number} 从未发出。`);
    this.#underWay.delete(message);
    return message;
  }

  #call(event: Fields): void {
    const client = numberIn(event, 'client');
    const quote = textIn(event, 'text');
    const isInvoke = event['type'] === 'invoke';
    const { slot } = proposalIn(event);
    const text = `C${client}: ${quote}${slot === undefined ? '' : `, slot ${slot}`}`;
    const topic = isInvoke ? 'invoke' : (RETURNS.get(event['outcome']) ?? 'return');
    const step = { kind: 'client', topic, client, quote, slot, text } as const;
    if (event['replica'] === undefined) return this.#add({ ...step, on: CLIENTS });
    const replica = this.#laneIn(event);
    this.#add({ ...step, from: isInvoke ? CLIENTS : replica, on: isInvoke ? replica : CLIENTS });
  }

  #replica(event: Fields): void {
    const on = this.#laneIn(event);
    const text = textIn(event, 'text');
    const what = textIn(event, 'what');
    const labelled = { on, topic: what, quote: text, text: `${what}: ${text}` };
    switch (what) {
      case 'boot':
        return this.#add({ kind: 'role', ...labelled }, { life: 'up', role: 'follower' });
      case 'closed':
        return this.#add({ kind: 'role', ...labelled, text }, { life: 'down', role: undefined });
      case 'crash':
        return this.#addFault(labelled, { life: 'down', role: undefined });
      case 'close':
      case 'pause':
      case 'clock':
      case 'disk':
        return this.#addFault(labelled);
      case 'role': {
        const role = textIn(event, 'role');
        const ballot = textIn(event, 'ballot');
        const topic = role === 'follower' ? followerTopic(text) : role;
        return this.#addRole(
          { kind: 'role', topic, ballot, on, text: `${role} ${ballot}`, detail: text },
          { role },
        );
      }
      case 'durable':
        return this.#durable(event, {
          kind: 'storage',
          topic: 'promised',
          ...proposalIn(event),
          on,
          text: `on disk: ${text}`,
        });
      case 'applied':
        return this.#add(
          { kind: 'storage', topic: what, ...proposalIn(event), on, text: `applies ${text}` },
          { applied: numberIn(event, 'slot') },
        );
      case 'report':
        return this.#add({ kind: 'role', ...labelled, topic: reportTopic(text), text });
      default:
        throw invalid('what');
    }
  }

  #durable(event: Fields, step: NewStep): void {
    const ballot = textIn(event, 'ballot');
    if (event['slot'] === undefined) return this.#add(step, { promised: ballot });
    this.#add(
      { ...step, topic: 'voted', detail: textIn(event, 'command') },
      { vote: `${ballot} #${numberIn(event, 'slot')}` },
    );
  }

  #world(event: Fields): void {
    const what = wordIn(event, 'what', ['cut', 'heal', 'phase', 'fault']);
    const text = textIn(event, 'text');
    const links = listIn(event, 'links', Array.isArray).map((link) => `R${link.join(' → R')}`);
    const step = {
      on: EVERYONE,
      topic: what,
      quote: text,
      text: what === 'cut' ? `cut: ${text}` : text,
      detail: links.join(', '),
    };
    if (what === 'cut' || what === 'fault') this.#addFault(step);
    else this.#add({ kind: 'fault', ...step });
  }

  #fault(event: Fields): void {
    const what = wordIn(event, 'what', ['begin', 'end', 'once']);
    const text = `${textIn(event, 'fault')} ${textIn(event, 'text')}${event['isVain'] === true ? ' (no effect)' : ''}`;
    const [only, another] = listIn(event, 'replicas', (id) => typeof id === 'number');
    const on = only === undefined || another !== undefined ? EVERYONE : this.#lane(only);
    const faults = new Map(this.#state.faults);
    if (what === 'begin') faults.set(numberIn(event, 'id'), text);
    else faults.delete(numberIn(event, 'id'));
    this.#state = { ...this.#state, faults };
    if (what === 'end')
      this.#add({ kind: 'fault', topic: 'faultEnds', quote: text, on, text: `end of ${text}` });
    else this.#addFault({ topic: 'fault', quote: text, on, text });
  }

  #status(event: Fields): void {
    const on = this.#laneIn(event);
    const role = textIn(event, 'role');
    const promised = optionalTextIn(event, 'promised');
    const chosen = numberIn(event, 'chosenUpTo');
    const applied = numberIn(event, 'appliedUpTo');
    const before = this.#state.replicas[on];
    const isSameRole =
      before?.life === 'up' && before.role === role && before.promised === promised;
    const step = {
      on,
      topic: isSameRole ? 'progress' : role,
      ballot: promised,
      slot: applied,
      text: `${role} ${promised ?? ''}`,
      detail: `chosen up to ${chosen}, applied up to ${applied}`,
    };
    this.#addRole(
      { kind: isSameRole ? 'status' : 'role', ...step },
      { life: 'up', role, promised, chosen, applied },
    );
  }

  /** A leader that reports again with the same ballot, as after a pause, has won no election. */
  #addRole(step: NewStep, change: ReplicaState): void {
    const before = this.#state.replicas[step.on];
    const ledAlready = before?.role === 'leader' && before.promised === step.ballot;
    if (change.role !== 'leader' || ledAlready) return this.#add(step, change);
    this.#elections.push(this.#steps.length);
    this.#add({ ...step, topic: 'elected' }, change);
  }

  #addFault(step: Omit<NewStep, 'kind'>, change?: ReplicaState): void {
    this.#faults.push(this.#steps.length);
    this.#add({ kind: 'fault', ...step }, change);
  }

  /** Appends a step, and applies `change` to the state of the step's replica. */
  #add(step: NewStep, change?: ReplicaState): void {
    if (change !== undefined) {
      const { faults, replicas } = this.#state;
      this.#state = {
        faults,
        replicas: { ...replicas, [step.on]: { ...replicas[step.on], ...change } },
      };
    }
    this.#refusals.see(step);
    this.#kinds.add(step.kind);
    this.#steps.push({ atMs: this.#atMs, state: this.#state, ...step });
  }

  #laneIn(event: Fields, name = 'replica'): string {
    return this.#lane(numberIn(event, name));
  }

  /** Replicas can join during a run, so each gets its lane when it first appears. */
  #lane(id: number): string {
    const lane = this.#lanes.get(id) ?? `R${id}`;
    this.#lanes.set(id, lane);
    if (this.#lanes.size <= MAX_REPLICAS) return lane;
    throw new TraceError(
      `The web UI can draw at most ${MAX_REPLICAS} replicas.`,
      `Web UI 最多只能画出 ${MAX_REPLICAS} 个副本。`,
    );
  }
}

/**
 * Picks the description template for a trace event in which a replica finds a leader, loses its
 * leader or steps down.
 */
function followerTopic(why: string): string {
  if (/^epoch \d+ begins$/.test(why)) return 'follower';
  return why === 'heard a leader' ? 'follows' : 'leaderless';
}

/** What a `report` event is about. The format of a run has only its text. */
function reportTopic(text: string): string {
  if (text === 'has stored the genesis') return 'founded';
  return text.startsWith('has caught up') ? 'caughtUp' : 'report';
}
