/** Sets up Liquid so that it understands a `Literal`, and keeps within a `Budget`. */
import {
  CaseTag,
  Context,
  CycleTag,
  defaultOperators,
  type Emitter,
  evalToken,
  type FilteredValueToken,
  type FilterImplOptions,
  filters,
  Liquid,
  Tag,
  type Template,
  toValue,
  toValueSync,
  Value,
} from 'liquidjs';
import { printable } from '../../../process/terminal-text.ts';
import { inShellQuotes } from '../env-writer.ts';
import { EMPTY_OBJECT } from '../tree-names.ts';
import { type Budget, MAX_ITEMS } from './budget.ts';
import { isSameBoolean, LOGIC, registerConditions, selection } from './conditions.ts';
import { asText, exact, jsonOf, Literal, parseJson } from './literal.ts';
import { ARITHMETIC, asNumber, calculate, isSameNumber, sortedBy } from './numbers.ts';
import { Patterns } from './patterns.ts';
import { keepBackslashes } from './strings.ts';

type Handler = Extract<FilterImplOptions, (...args: never) => unknown>;

const SYNTAX = /[^\p{L}\p{M}\p{N} _.,:/@%+=~*?[\]\u3001-\u303F\uFF01-\uFF65-]/u;
/** The filters whose result may have any character. */
const RAW = /^(?:json|shell|escape|xml_escape|url_encode|match|raw)$/;
const FOR_LISTS =
  /^(?:join|first|last|reverse|sort.*|size|map|sum|compact|concat|push|pop|(?:un)?shift|slice|(?:where|reject|group_by|has|find).*|uniq|sample|array_to.*)$/;
/** These take the same time however long their text is. */
const QUICK = /^(?:append|prepend|first|last)$/;
const SPLITTING = /^(?:split|replace|remove)$/;
const PARSED_CHARACTERS_PER_STEP = 4;
/** For work that the budget does not see. */
const RENDER_MS = 30_000;
/** Liquid orders two texts by their letters, even if both are numbers. */
const ORDERS = Object.fromEntries(
  ['<', '<=', '>', '>='].map((name) => [
    name,
    (a: unknown, b: unknown, context: Context): boolean => {
      const [left, right] = typeof a === typeof b ? [asNumber(a), asNumber(b)] : [a, b];
      return toValueSync(defaultOperators[name]?.(left, right, context)) === true;
    },
  ]),
);

keepBackslashes();

export class Engine {
  readonly #liquid: Liquid;
  readonly #budget: Budget;
  /** The characters that the running filter has made. Undefined while none runs. */
  #made: number | undefined;

  /** `sources` are the filters that bring values into the template. */
  constructor(root: string, budget: Budget, sources: Readonly<Record<string, Handler>>) {
    this.#budget = budget;
    this.#liquid = new Liquid({
      root,
      cache: true,
      strictVariables: true,
      strictFilters: true,
      lenientIf: true,
      renderLimit: RENDER_MS,
      outputEscape: (value: unknown) => this.#harmless(value),
      operators: {
        ...defaultOperators,
        ...LOGIC,
        ...ORDERS,
        contains: this.#contains,
        '==': this.#equals,
        '!=': (a: unknown, b: unknown, context: Context) => !this.#equals(a, b, context),
      },
    });
    registerConditions(this.#liquid);
    this.#liquid.registerTag('case', TypedCase);
    this.#liquid.registerTag('echo', TypedEcho);
    this.#liquid.registerTag('cycle', TypedCycle);
    const patterns = new Patterns(budget);
    const all: Readonly<Record<string, FilterImplOptions>> = {
      ...filters,
      ...sources,
      sort: sorter(false),
      sort_natural: sorter(true),
      parse_json: (value: unknown) => {
        budget.spend(String(value).length / PARSED_CHARACTERS_PER_STEP);
        return parseJson(String(value));
      },
      match: (value: unknown, pattern: unknown) => patterns.match(String(value), pattern),
      shell: (value: unknown) => inShellQuotes(String(value)),
    };
    for (const [name, own] of Object.entries(all))
      this.#register(name, name in sources, function (value: unknown, ...given: unknown[]) {
        const [chosen, args] = selection(name, given) ?? [name, given];
        const filter = all[chosen] ?? own;
        return (typeof filter === 'function' ? filter : filter.handler).call(this, value, ...args);
      });
    for (const name of ['json', 'jsonify'])
      this.#liquid.registerFilter(name, { raw: RAW.test(name), handler: this.#json });
    this.#countBlocks();
  }

  parse(text: string, file: string): Template[] {
    return this.#liquid.parse(text, file);
  }

  render(template: Template[]): string {
    const liquid = this.#liquid;
    const context = new Context({}, liquid.options, { sync: true }, { liquid });
    // Liquid announces what it is about to make: in a filter mostly text, and else a list.
    context.memoryLimit.use = (count) => {
      if (this.#made === undefined) this.#budget.makeList(count);
      else if (count > 0) this.#budget.checkText((this.#made += count));
    };
    const readProperty = context.readProperty.bind(context);
    context.readProperty = (value, name) => {
      // Liquid counts the characters of a text each time.
      if (name === 'size' && typeof value === 'string') this.#budget.read(value);
      return readProperty(value, name);
    };
    return String(liquid.renderSync(template, context));
  }

  #register(name: string, isSource: boolean, handler: Handler): void {
    const [budget, isForLists, isQuick] = [this.#budget, FOR_LISTS.test(name), QUICK.test(name)];
    const [calculates, splits] = [ARITHMETIC.test(name), SPLITTING.test(name)];
    const run = (self: ThisParameterType<Handler>, given: unknown, args: unknown[]): unknown => {
      budget.spend(1);
      for (const one of [given, ...args]) exact(one);
      if (name === 'default') return isUnset(given) ? args[0] : given;
      let value = isForLists ? given : asText(given);
      if (value instanceof Literal) value = value.toLiquid();
      const rest = isForLists || isSource ? args : args.map(asText);
      if (!isQuick) budget.read(value);
      if (typeof value === 'string' && splits) value = splittable(value, name, rest[0], budget);
      this.#made = 0;
      const started: unknown = calculates
        ? calculate(name, [given, ...args], ([first, ...more]) =>
            handler.call(self, first, ...more),
          )
        : handler.call(self, value, ...rest);
      this.#made = undefined;
      const result: unknown = exact(toValueSync(started));
      if (typeof result === 'string') budget.checkText(result.length);
      if (Array.isArray(result)) budget.weigh(result);
      if (Array.isArray(result) && !isForLists && result !== value) budget.makeList(result.length);
      else if (!isQuick && !isSource && result !== value) budget.read(result);
      return result;
    };
    this.#liquid.registerFilter(name, {
      raw: RAW.test(name),
      handler(value: unknown, ...args: unknown[]) {
        return run(this, value, args);
      },
    });
  }

  /** Each round of a loop, each branch and each include goes through `renderTemplates`. */
  #countBlocks(): void {
    const [budget, { renderer }] = [this.#budget, this.#liquid];
    const renderTemplates = renderer.renderTemplates.bind(renderer);
    renderer.renderTemplates = function* (templates, context, emitter): Generator<unknown, string> {
      budget.spend(1 + templates.length);
      budget.enter();
      const text: unknown = yield renderTemplates(templates, context, emitter);
      budget.leave();
      budget.checkText(String(text).length);
      return String(text);
    };
  }

  readonly #json = (value: unknown, space: unknown): string => {
    const text = jsonOf(exact(value), asText(space), (length) => {
      this.#budget.checkText(length);
      this.#budget.spend(1);
    });
    this.#budget.read(text);
    return text;
  };

  readonly #equals = (a: unknown, b: unknown, context: Context): boolean => {
    if (Array.isArray(a) && Array.isArray(b)) this.#budget.read(a);
    if (a === b) exact(a);
    if (isSameBoolean(a, b) || isSameNumber(a, b)) return true;
    return toValueSync(defaultOperators['==']?.(a, b, context)) === true;
  };

  /** A stored list contains its items, also by their text, and any piece of its JSON with a quote. */
  readonly #contains = (whole: unknown, part: unknown, context: Context): boolean => {
    const within = whole instanceof Literal ? whole.toLiquid() : whole;
    this.#budget.read(within);
    if (!Array.isArray(within) || typeof part !== 'string') {
      const sought = Array.isArray(within) ? part : asText(part);
      return toValueSync(defaultOperators['contains']?.(within, sought, context)) === true;
    }
    if (!(whole instanceof Literal))
      return within.some((one) => (one instanceof Literal ? one.equals(part) : one === part));
    if (within.some((one) => !Array.isArray(one) && String(one) === part)) return true;
    return part.includes('"') && String(whole).includes(part);
  };

  /** Synod cannot know the syntax of the output, so it refuses quotes, semicolons and the like. */
  #harmless(given: unknown): string {
    const value: unknown = given instanceof Literal ? String(given) : exact(toValue(given));
    if (typeof value === 'object' && value !== null)
      throw new Error('this is a list or an object: loop over it, or end with "| json"');
    const text = typeof value === 'string' ? value : (JSON.stringify(value ?? undefined) ?? '');
    this.#budget.read(text);
    const [found] = SYNTAX.exec(text) ?? [];
    if (found === undefined) return text;
    const cure =
      found === '\n' && text.trim() !== text
        ? 'strip'
        : 'json", "| shell", "| escape", "| match: PATTERN" or "| raw';
    throw new Error(
      `the value has "${printable(found)}", which could break out of its place: end with "| ${cure}"`,
    );
  }
}

/** `false` is a setting, which no default may replace. */
function isUnset(given: unknown): boolean {
  const value: unknown = toValue(given) ?? '';
  if (given instanceof Literal && String(given).trim() === EMPTY_OBJECT) return true;
  return value === '' || (Array.isArray(value) && value.length === 0);
}

/** Liquid's `sort` would compare literals by their text. */
function sorter(ignoresCase: boolean): Handler {
  return function* (
    list: unknown,
    property?: string | number,
  ): Generator<unknown, unknown[], unknown> {
    const items: readonly unknown[] = Array.isArray(list) ? list : [list ?? []].flat();
    const keys: unknown[] = [];
    this.context.memoryLimit.use(items.length);
    for (const item of items)
      // oxlint-disable-next-line no-underscore-dangle -- the lookup that Liquid's own filters use
      keys.push(property ? yield this.context._getFromScope(item, String(property), false) : item);
    return sortedBy(items, keys, ignoresCase);
  };
}

/** Liquid splits a text before it announces the pieces, and takes quadratic time for runs of spaces. */
function splittable(text: string, filter: string, separator: unknown, budget: Budget): string {
  const isWords = filter === 'split' && separator === ' ';
  if (text.length > MAX_ITEMS) {
    const between = typeof separator === 'string' ? separator : '';
    budget.makeList(text.split(isWords ? /\s+/ : between, MAX_ITEMS + 1).length);
  }
  return isWords ? text.replaceAll(/[ \t\n\v\f\r]+/g, ' ') : text;
}

/** Liquid's `case` takes the value out of a literal, after which `false` no longer equals "false". */
class TypedCase extends CaseTag {
  override *render(context: Context, emitter: Emitter): Generator<unknown, void, unknown> {
    const target = yield this.value.value(context, true);
    const { renderer } = this.liquid;
    let hasMatched = false;
    for (const { templates, values } of this.branches) {
      for (const token of values) {
        const value = yield evalToken(token, context, true);
        if ((yield context.opts.operators['==']?.(target, value, context)) !== true) continue;
        hasMatched = true;
        yield renderer.renderTemplates(templates, context, emitter);
        break;
      }
    }
    if (!hasMatched) yield renderer.renderTemplates(this.elseTemplates, context, emitter);
  }
}

/** Liquid's `echo` does so too, and would write nothing for `null`. */
class TypedEcho extends Tag {
  readonly #value =
    this.token.args.trim() === ''
      ? undefined
      : new Value(this.tokenizer.readFilteredValue(), this.liquid);

  *render(context: Context, emitter: Emitter): Generator<unknown, void, unknown> {
    if (this.#value !== undefined) emitter.write(yield written(this.#value, context));
  }
}

/** And so does its `cycle`. */
class TypedCycle extends CycleTag {
  override *render(context: Context): Generator<unknown, unknown, unknown> {
    const candidates: readonly FilteredValueToken[] = this['candidates'];
    const group = yield evalToken(this['group'], context);
    const name = JSON.stringify([group ?? candidates.map((one) => one.getText())]);
    const turns: Record<string, number> = context.getRegister('cycle', {});
    const turn = turns[name] ?? 0;
    turns[name] = turn + 1 < candidates.length ? turn + 1 : 0;
    const token = candidates[turn];
    return token && (yield written(new Value(token, this.liquid), context));
  }
}

function* written(source: Value, context: Context): Generator<unknown, unknown, unknown> {
  const value = yield source.value(context);
  return source.filters.at(-1)?.raw === true ? value : context.opts.outputEscape?.(value);
}
