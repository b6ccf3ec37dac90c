/**
 * What is true in a template. For Liquid, all text is. But a put and a `.env` file have only text,
 * so here text that says "false" is false, in every tag, operator and filter that asks.
 */
import { type Context, IfTag, type Liquid, toValue, toValueSync, UnlessTag } from 'liquidjs';
import { Literal } from './literal.ts';

const FALSE = /^(?:false|no?|off|0)$/i;
const TRUE = /^(?:true|y|yes|on|1)$/i;
/** No template can mean this filter by chance. */
const HOLDS = '__holds';
const SELECTING = /^(?:where|reject|has|find|find_index)(?:_exp)?$/;

export const LOGIC = {
  not: (value: unknown) => !holds(value),
  and: (a: unknown, b: unknown) => holds(a) && holds(b),
  or: (a: unknown, b: unknown) => holds(a) || holds(b),
};

export function registerConditions(liquid: Liquid): void {
  liquid.registerFilter(HOLDS, holds);
  liquid.registerTag('if', TextIf);
  liquid.registerTag('unless', TextUnless);
}

/** Whether one is a boolean, and the other is text that says the same. */
export function isSameBoolean(a: unknown, b: unknown): boolean {
  const [text, other] = typeof a === 'string' ? [a, b] : [b, a];
  if (typeof text !== 'string') return false;
  const json = typeof other === 'boolean' ? String(other) : Literal.scalarJson(other);
  if (json !== 'true' && json !== 'false') return false;
  return (json === 'true' ? TRUE : FALSE).test(text.trim());
}

/**
 * If this filter selects items by a condition: the filter and the arguments that do so by the rules
 * above. `where: "value"` becomes `where_exp: "item", "item.value | __holds"`.
 */
export function selection(
  filter: string,
  [first, second]: readonly unknown[],
): readonly [string, readonly unknown[]] | undefined {
  if (!SELECTING.test(filter) || typeof first !== 'string') return undefined;
  if (filter.endsWith('_exp')) return [filter, [first, `${String(second)} | ${HOLDS}`]];
  if (second !== undefined && typeof second !== 'boolean') return undefined;
  const property = `item${first.startsWith('[') ? '' : '.'}${first}`;
  const test = second === undefined ? `| ${HOLDS}` : `== ${second}`;
  return [`${filter}_exp`, ['item', `${property} ${test}`]];
}

function holds(given: unknown): boolean {
  if (typeof given !== 'string') return (toValue(given) ?? false) !== false;
  const text = given.trim();
  return text !== '' && !FALSE.test(text);
}

function askHolds({ branches }: IfTag | UnlessTag): void {
  for (const { value: condition } of branches) {
    const evaluate = condition.value.bind(condition);
    condition.value = (context: Context, lenient?: boolean) =>
      holds(toValueSync(evaluate(context, lenient)));
  }
}

class TextIf extends IfTag {
  constructor(...parts: ConstructorParameters<typeof IfTag>) {
    super(...parts);
    askHolds(this);
  }
}

class TextUnless extends UnlessTag {
  constructor(...parts: ConstructorParameters<typeof UnlessTag>) {
    super(...parts);
    askHolds(this);
  }
}
