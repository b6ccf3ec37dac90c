import { InvalidArgumentError } from 'commander';

export function positiveNumber(max = Infinity): (text: string) => number {
  const limit = max === Infinity ? '' : `, at most ${max}`;
  return (text) => {
    const number = Number(text);
    if (/^\d+(\.\d+)?$/.test(text) && number > 0 && number <= max) return number;
    throw new InvalidArgumentError(`It must be a number above 0${limit}.`);
  };
}
