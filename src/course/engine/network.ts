/**
 * The simulated network and clock of a run. Holds the in-flight messages, applies actions in order,
 * and records the resulting events. Message handling is delegated to the processes.
 */
import { AssertionFailed, unreachable } from '../../runtime/assert.ts';
import { DelayCounter } from './delay-counter.ts';
import { Faults, isLink, type Link } from './faults.ts';
import { Journal } from './journal.ts';
import {
  type Action,
  CLIENT,
  type Moment,
  type Rule,
  rulesOf,
  type Scene,
  type Setting,
  type Table,
} from './run.ts';
import { possibleActions } from './possible.ts';
import type { Order, Processes, Reaction, Typed } from './processes.ts';
import { Retries } from './retries.ts';
import type { Reason } from './why.ts';
import type { Words } from './words.ts';

/** Extra latency of a delayed message, in ticks. Applies only while the simulated clock runs. */
const DELAY_TICKS = 5;
const BREAKING = {
  remember: 'breaksRemember',
  majority: 'breaksMajority',
  inherit: 'breaksInherit',
  promise: 'breaksPromise',
  bind: 'breaksBind',
  bound: 'breaksBound',
  suspect: 'breaksSuspect',
  stop: 'breaksStop',
} as const;

interface InFlight<Message> extends Link {
  /** Sequence number in send order across all processes, starting at 1. */
  readonly id: number;
  readonly message: Message;
  /** Number of events recorded when the message was sent. */
  readonly sentInLine: number;
  readonly sentAtDelay: number;
  readonly sentAtTick: number;
  readonly dueAtTick: number;
}

/** Identifies the in-flight message that a script line refers to. */
export interface Wanted extends Link {
  readonly type: string;
  readonly slot: number | undefined;
}

type FaultType = 'crash' | 'restart' | 'wipe' | 'pause' | 'resume';

export class Network<Message extends Typed> {
  readonly #processes: Processes<Message>;
  readonly #setting: Setting;
  readonly #words: Words;
  readonly #rules: readonly Rule[];
  readonly #faults = new Faults();
  readonly #journal: Journal;
  readonly #retries = new Retries();
  readonly #delays = new DelayCounter();
  readonly #hidden: Set<string>;
  readonly #contacts = new Map<string, readonly string[]>();
  readonly #lastReceived = new Map<string, number>();
  #inFlight: readonly InFlight<Message>[] = [];
  #sent = 0;
  #now = 0;

  constructor(processes: Processes<Message>, setting: Setting, words: Words) {
    this.#processes = processes;
    this.#setting = setting;
    this.#words = words;
    this.#rules = rulesOf(setting);
    this.#hidden = new Set(setting.hidden);
    this.#journal = new Journal(words.language);
    if (setting.backOff !== undefined) this.#retries.set(setting.backOff);
  }

  get moments(): readonly Moment[] {
    return this.#journal.moments;
  }

  get sharesRound(): boolean {
    return this.#processes.sharesRound;
  }

  /** True if no message is in flight and no retry is scheduled. */
  get isIdle(): boolean {
    return this.#inFlight.length === 0 && this.#retries.size === 0;
  }

  get oldestMessage(): number | undefined {
    return this.#inFlight[0]?.id;
  }

  find({ from, slot, to, type }: Wanted): number | undefined {
    return this.#inFlight.find(({ message, ...each }) => {
      const isIt = slot === undefined || Reflect.get(message, 'slot') === slot;
      return isIt && message.type === type && each.from === from && each.to === to;
    })?.id;
  }

  /** Drops the events so far from the drawing, unless a message in flight refers to one. */
  forgetEvents(): void {
    if (this.#inFlight.length === 0) this.#journal.moments.length = 0;
  }

  /** Applies an action to the simulation. Returns false, with no effect, if it is not possible. */
  apply(action: Action, index: number): boolean {
    this.#journal.action = index;
    switch (action.type) {
      case 'propose':
      case 'campaign':
        return this.#order(action.who, {
          verb: action.type,
          value: action.value,
          to: action.to ?? [],
        });
      case 'write':
      case 'read':
        return this.#order(action.who, { verb: action.type, value: action.value, to: [] });
      case 'tick':
        return this.#repeat(action.ticks, () => this.#tick(action.who));
      case 'retransmit':
      case 'ask':
      case 'copy':
      case 'restore':
      case 'replace':
        return this.#order(action.who, { verb: action.type, value: undefined, to: [] });
      case 'deliver':
      case 'drop':
      case 'duplicate':
      case 'delay':
        return this.#handle(action.type, action.message);
      case 'crash':
      case 'restart':
      case 'wipe':
      case 'pause':
      case 'resume':
        return this.#strike(action.type, action.who);
      case 'cut':
      case 'heal':
        return this.#setCut(action, action.type === 'cut');
      case 'break':
      case 'mend':
        return this.#setBroken(action.rule, action.type === 'break');
      case 'wait':
        return this.#repeat(action.ticks, () => this.#wait());
      case 'backOff':
        this.#retries.set(action.backOff);
        return true;
      case 'hide':
        this.#hidden.add(action.messages);
        return true;
      case 'show':
        return this.#hidden.delete(action.messages);
      default:
        return unreachable(action);
    }
  }

  tables(): readonly Table[] {
    const { down, paused } = this.#faults;
    return this.#processes.actors.map(({ name }) => ({
      who: name,
      isUp: !down.has(name),
      isPaused: paused.has(name),
      rows: this.#processes.rowsOf(name).map((row) => ({ ...row, isNew: false })),
      office: this.#processes.officeOf?.(name),
    }));
  }

  /** Snapshots the simulation for display, highlighting table rows that differ from `before`. */
  scene(before: readonly Table[]): Omit<Scene, 'ignored'> {
    const inFlight = this.#inFlight.map((each) => ({
      id: each.id,
      ...this.#drawn(each),
      ticks: [each.sentAtTick, each.dueAtTick] as const,
    }));
    return {
      actors: this.#processes.actors,
      ...(this.#setting.hasClients === true && { hasClient: true }),
      moments: this.moments,
      inFlight,
      tables: markNews(this.tables(), before),
      log: this.#processes.log(),
      broken: [...this.#faults.broken],
      cuts: this.#faults.cuts,
      possible: possibleActions(this.#processes, this.#faults, inFlight, this.#rules),
    };
  }

  /** The proposed and the learned values, by process. */
  values(): ReturnType<Processes<Message>['values']> {
    return this.#processes.values();
  }

  /** The processes' state, in-flight messages and pending retries, with times relative to now. */
  state(): unknown {
    const inFlight = this.#inFlight.map(({ from, to, message, sentAtTick }) => {
      return { from, to, message, age: this.#now - sentAtTick };
    });
    return [this.#processes.states(), inFlight, this.#retries.state(this.#now)];
  }

  #order(who: string, order: Order): boolean {
    const { actors } = this.#processes;
    const isKnown = actors.some(({ name }) => name === who);
    if (!isKnown || !this.#faults.isRunning(who)) return false;
    const canObey = this.#processes.verbsOf(who).includes(order.verb);
    const known = actors.filter(({ role }) => role === 'acceptor').map(({ name }) => name);
    if (!canObey || order.to.some((name) => !known.includes(name))) return false;
    if ((order.verb === 'propose' || order.verb === 'write') && order.value === undefined)
      return false;
    if (order.to.length > 0) this.#contacts.set(who, order.to);
    if (order.verb === 'write' || order.verb === 'read') return this.#request(who, order);
    const value = order.value === undefined ? '' : ` '${order.value}'`;
    const reaction = this.#try(who, () => this.#processes.action(who, order));
    // Record a clock tick as an event only if it changed the process's state.
    if (order.verb !== 'tick' || reaction.facts.length > 0) {
      this.#journal.note(
        { kind: 'action', from: who, text: `${who}: ${order.verb}${value}` },
        reaction,
      );
    }
    this.#follow(who, reaction);
    return true;
  }

  #request(who: string, order: Order): boolean {
    const atDelay = this.#delays.begin(who);
    const reaction = this.#try(who, () => this.#processes.action(who, { ...order, atDelay }));
    const text = order.value === undefined ? order.verb : `${order.verb}('${order.value}')`;
    this.#journal.note({ kind: 'arrives', from: CLIENT, to: who, text }, reaction);
    this.#follow(who, reaction);
    return true;
  }

  #handle(type: 'deliver' | 'drop' | 'duplicate' | 'delay', id: number): boolean {
    const message = this.#inFlight.find((each) => each.id === id);
    if (message === undefined) return false;
    const arrives = type === 'deliver' || type === 'duplicate';
    if (arrives && this.#faults.paused.has(message.to)) return false;
    if (type !== 'duplicate') this.#remove(message);
    if (arrives) this.#deliver(message);
    else if (type === 'drop') this.#lose(message, { name: 'lost' }, []);
    else this.#delay(message);
    return true;
  }

  #remove(message: InFlight<Message>): void {
    this.#inFlight = this.#inFlight.filter((each) => each !== message);
  }

  #deliver(arriving: InFlight<Message>): void {
    const { from, id, message, sentInLine, to } = arriving;
    if (this.#faults.isCut(arriving)) {
      return this.#lose(arriving, { name: 'linkCut' }, [this.#words.linkIsCut(from, to)]);
    }
    if (this.#faults.down.has(to)) {
      return this.#lose(arriving, { name: 'isDown', who: to }, [this.#words.isDown(to)]);
    }
    this.#delays.arrive(to, arriving.sentAtDelay);
    const reaction = this.#try(to, () => this.#processes.receive(to, from, message));
    const newest = this.#lastReceived.get(to) ?? 0;
    this.#lastReceived.set(to, Math.max(id, newest));
    const late = id < newest ? [this.#words.late(sentInLine)] : [];
    const kind = reaction.refusal === undefined ? 'arrives' : 'refused';
    const facts = [...late, ...reaction.facts];
    this.#journal.note({ kind, ...this.#drawn(arriving) }, { ...reaction, facts });
    this.#follow(to, reaction);
  }

  #lose(message: InFlight<Message>, why: Reason, facts: readonly string[]): void {
    this.#journal.note({ kind: 'lost', ...this.#drawn(message) }, { why, facts });
  }

  #delay(message: InFlight<Message>): void {
    const dueAtTick = Math.max(message.dueAtTick, this.#now) + DELAY_TICKS;
    this.#inFlight = [...this.#inFlight, { ...message, dueAtTick }];
    const { from, text } = this.#drawn(message);
    this.#journal.note(
      { kind: 'action', from, text },
      { why: { name: 'delayed' }, facts: [this.#words.delayed] },
    );
  }

  #drawn({ from, message, sentInLine, to }: InFlight<Message>): {
    readonly from: string;
    readonly to: string;
    readonly text: string;
    readonly sentAt: number;
  } {
    return { from, to, text: this.#processes.show(message), sentAt: Math.max(0, sentInLine - 1) };
  }

  #strike(type: FaultType, who: string): boolean {
    const { down, paused } = this.#faults;
    if (!this.#processes.actors.some(({ name }) => name === who)) return false;
    const text = `${who}: ${type === 'wipe' ? 'forget' : type}`;
    const moment = { kind: 'action', from: who, text } as const;
    switch (type) {
      case 'crash':
        if (down.has(who)) return false;
        this.#stop(who);
        this.#journal.note(moment, { why: { name: 'crashes', who }, facts: [] });
        return true;
      case 'restart': {
        if (!down.delete(who)) return false;
        const reaction = this.#processes.restart(who);
        this.#journal.note(moment, reaction);
        this.#follow(who, reaction);
        return true;
      }
      case 'wipe':
        this.#processes.wipe(who);
        this.#journal.note(moment, {
          why: { name: 'wiped', who },
          facts: [this.#words.lostDisk(who)],
        });
        if (!down.has(who)) this.#processes.restart(who);
        return true;
      case 'pause':
        if (!this.#faults.isRunning(who)) return false;
        paused.add(who);
        this.#journal.note(moment, { why: { name: 'pauses', who }, facts: [] });
        return true;
      case 'resume':
        if (!paused.delete(who)) return false;
        this.#journal.note(moment, { why: { name: 'resumes', who }, facts: [] });
        return true;
      default:
        return unreachable(type);
    }
  }

  #stop(who: string): void {
    this.#processes.crash(who);
    this.#faults.down.add(who);
    this.#faults.paused.delete(who);
    this.#retries.cancel(who);
  }

  #setCut(link: Link, isCut: boolean): boolean {
    const [from, to] = [link.from, link.to].map((wanted) =>
      this.#processes.actors.find(({ name }) => name === wanted),
    );
    if (!isLink(from, to) || this.#faults.isCut(link) === isCut) return false;
    this.#faults.setCut(link, isCut);
    const text = `${isCut ? 'cut' : 'heal'} ${link.from} > ${link.to}`;
    const why = { name: isCut ? 'cut' : 'healed' } as const;
    this.#journal.note({ kind: 'action', from: link.from, text }, { why, facts: [] });
    return true;
  }

  #setBroken(rule: Rule, isBroken: boolean): boolean {
    const { broken } = this.#faults;
    if (!this.#rules.includes(rule) || broken.has(rule) === isBroken) return false;
    if (isBroken) broken.add(rule);
    else broken.delete(rule);
    this.#processes.setBroken(broken);
    const why = { name: isBroken ? BREAKING[rule] : 'mends' } as const;
    const text = this.#words.rule(rule, isBroken);
    this.#journal.note({ kind: 'action', text }, { why, facts: [] });
    return true;
  }

  /** Repeats `step`, stopping at the first failure. Returns whether every step succeeded. */
  #repeat(times: number | undefined, step: () => boolean): boolean {
    let isPossible = true;
    for (let left = times ?? 1; left > 0 && isPossible; left -= 1) isPossible = step();
    return isPossible;
  }

  #tick(who: string): boolean {
    return this.#order(who, { verb: 'tick', value: undefined, to: [] });
  }

  #wait(): boolean {
    this.#now += 1;
    for (const message of this.#inFlight) {
      if (message.dueAtTick > this.#now || this.#faults.paused.has(message.to)) continue;
      this.#remove(message);
      this.#deliver(message);
    }
    for (const name of this.#retries.due(this.#now, (each) => this.#faults.isRunning(each))) {
      const to = this.#contacts.get(name) ?? [];
      this.#order(name, { verb: 'campaign', value: undefined, to });
    }
    for (const { name, role } of this.#processes.actors) {
      if (role === 'replica') this.#tick(name);
    }
    return true;
  }

  /** Runs one step of a process. A failed assertion stops the process, as it does the server. */
  #try(who: string, run: () => Reaction<Message>): Reaction<Message> {
    try {
      return run();
    } catch (error) {
      if (!(error instanceof AssertionFailed)) throw error;
      this.#stop(who);
      const why = { name: 'stopsItself', who, value: error.message } as const;
      return { sends: [], facts: [this.#words.stopsItself(who, error.message)], why };
    }
  }

  #follow(name: string, reaction: Reaction<Message>): void {
    const { isPreempted, sends } = reaction;
    const sent = sends
      .filter(({ message }) => !this.#hidden.has(message.type))
      .map(({ message, to }, index) => ({
        id: this.#sent + index + 1,
        from: name,
        to,
        message,
        sentInLine: this.#journal.moments.length,
        sentAtDelay: this.#delays.of(name),
        sentAtTick: this.#now,
        dueAtTick: this.#now + (this.#setting.travelTicks?.[message.type] ?? 1),
      }));
    this.#sent += sent.length;
    this.#inFlight = [...this.#inFlight, ...sent];
    if (isPreempted === true) this.#retries.plan(name, this.#now);
    this.#respond(name, reaction);
  }

  #respond(from: string, { answers = [], why }: Reaction<Message>): void {
    for (const { label, since, ...answer } of answers) {
      const response = { delays: this.#delays.of(from) - since, ...answer };
      const facts = [response.text, this.#words.delays(response.delays)];
      this.#journal.note(
        { kind: 'arrives', from, to: CLIENT, text: label },
        { why, facts, response },
      );
    }
  }
}

function markNews(after: readonly Table[], before: readonly Table[]): readonly Table[] {
  return after.map((table, index) => {
    const old = before[index]?.rows;
    const rows = table.rows.map((row, place) => {
      return { ...row, isNew: old?.[place]?.value !== row.value };
    });
    return { ...table, rows };
  });
}
