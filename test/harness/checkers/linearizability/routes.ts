/**
 * Decides which unknown calls are worth trying. Right after an unknown call, a call is only useful
 * if it leads to another state than without that unknown call (search.ts). For calls with routes,
 * this means a call that was not possible before: a known call that may come next, or another
 * unknown call that is worth trying for the same reason.
 */
import type { Behaviour, Call, Defined, Route } from './model.ts';
import type { NextCalls } from './walk.ts';

interface Endings {
  readonly endOf: (number: number) => number;
}

export class Routes {
  readonly #ofKnown: readonly (Route | undefined)[];
  readonly #ofGroups: readonly (Route | undefined)[];
  readonly #allGroups: readonly number[];
  /** Groups by the state to which they lead. Excludes groups without a route. */
  readonly #groupsTo = new Map<string, number[]>();
  readonly #groupsWithout: readonly number[];

  /** `groups` has the route of one call from each group of unknown calls. */
  constructor(known: readonly (Route | undefined)[], groups: readonly (Route | undefined)[]) {
    this.#ofKnown = known;
    this.#ofGroups = groups;
    this.#allGroups = groups.map((_, group) => group);
    this.#groupsWithout = this.#allGroups.filter((group) => groups[group] === undefined);
    for (const [group, route] of groups.entries()) {
      if (route?.to === undefined) continue;
      const others = this.#groupsTo.get(route.to);
      if (others === undefined) this.#groupsTo.set(route.to, [group]);
      else others.push(group);
    }
  }

  /**
   * Sorts known calls that may come next by urgency. Calls that need the current state come first.
   * The others follow by their own end, or by the end of another call that needs the state to which
   * they lead, if that is earlier.
   */
  byUrgency(
    stateName: string,
    { candidates, refuted, endOf }: Pick<NextCalls, 'candidates' | 'refuted'> & Endings,
  ): readonly number[] {
    const waits = new Map<string, number>();
    for (const number of [...candidates, ...refuted]) {
      const from = this.#ofKnown[number]?.from;
      if (from === undefined || from === stateName) continue;
      waits.set(from, Math.min(waits.get(from) ?? Infinity, endOf(number)));
    }
    const urgencyOf = (number: number) => {
      const route = this.#ofKnown[number];
      if (route?.from === stateName) return 0;
      return Math.min(endOf(number), waits.get(route?.to ?? '') ?? Infinity);
    };
    const urgencies = new Map(candidates.map((number) => [number, urgencyOf(number)]));
    return candidates.toSorted((a, b) => (urgencies.get(a) ?? 0) - (urgencies.get(b) ?? 0));
  }

  /** The groups of unknown calls that could make one of the `next` known calls possible. */
  worthTrying(
    stateName: string,
    next: Iterable<number>,
    isAvailable: (group: number) => boolean,
  ): readonly number[] {
    if (this.#groupsTo.size === 0) return this.#allGroups;
    const wanted = new Set<string>();
    for (const number of next) {
      const route = this.#ofKnown[number];
      if (route === undefined) return this.#allGroups;
      if (route.from !== undefined && route.from !== stateName) wanted.add(route.from);
    }
    const worth = [...this.#groupsWithout];
    // This loop also visits names that are added to the set while it runs.
    for (const name of wanted) {
      for (const group of this.#groupsTo.get(name) ?? []) {
        if (!isAvailable(group)) continue;
        const from = this.#ofGroups[group]?.from;
        if (from === undefined || from === stateName) worth.push(group);
        else wanted.add(from);
      }
    }
    return worth;
  }
}

export function routesOf<State extends Defined, Input, Output>(
  behaviour: Behaviour<State, Input, Output>,
  known: readonly Call<Input, Output>[],
  groups: readonly (readonly Call<Input, Output>[])[],
): Routes {
  const routeOf = (call: Call<Input, Output> | undefined) =>
    call === undefined ? undefined : behaviour.routeOf?.(call.input, call.output);
  return new Routes(
    known.map(routeOf),
    groups.map(([first]) => routeOf(first)),
  );
}
