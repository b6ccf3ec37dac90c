import { describe, expect, test } from 'vitest';
import { UsageError } from '../../src/process/exit-status.ts';
import { parseAction } from '../../src/dev/faults/fault-actions.ts';
import { parsedCommand } from './parsed-command.ts';

const actionOf = (text: string) => {
  const command = parsedCommand(['fault', ...text.split(' ')]);
  return parseAction(command.name(), command.args);
};
const linkOf = (text: string) => {
  const action = actionOf(text);
  return action.type === 'link' ? action.fault : action;
};

describe('synod fault understands', () => {
  test('actions on processes and on the whole cluster', () => {
    expect(actionOf('kill leader')).toEqual({ type: 'kill', who: 'leader' });
    expect(actionOf('resume 3')).toEqual({ type: 'resume', who: 3 });
    expect(actionOf('heal')).toEqual({ type: 'heal' });
    const status = parsedCommand(['fault', 'status', '--data', 'here']);
    expect(status.optsWithGlobals()).toEqual({ data: 'here' });
  });

  test.each([
    ['partition 1,2 3', { type: 'partition', sides: [[1, 2], [3]] }],
    ['partition leader', { type: 'partition', sides: [['leader']] }],
    ['isolate leader', { type: 'isolate', who: 'leader' }],
    ['cut 1 leader', { type: 'cut', from: 1, to: 'leader' }],
    ['slow all 100 50', { type: 'slow', at: { type: 'all' }, delayMs: [100, 150] }],
    ['slow 2 100', { type: 'slow', at: { type: 'of', who: 2 }, delayMs: [100, 100] }],
    ['slow 2 3 9 1', { type: 'slow', at: { type: 'between', a: 2, b: 3 }, delayMs: [9, 10] }],
    ['heal links', { type: 'heal', at: { type: 'all' } }],
    ['heal links 2 1', { type: 'heal', at: { type: 'between', a: 2, b: 1 } }],
    ['drop 2.5', { type: 'drop', at: { type: 'all' }, share: 0.025 }],
    ['drop 30 leader', { type: 'drop', at: { type: 'of', who: 'leader' }, share: 0.3 }],
    ['duplicate 50 1 2', { type: 'duplicate', at: { type: 'between', a: 1, b: 2 }, share: 0.5 }],
    ['flap 1 2 500', { type: 'flap', a: 1, b: 2, periodMs: 500 }],
  ])('link faults: %s', (text, fault) => {
    expect(linkOf(text)).toEqual(fault);
  });

  test.each([
    ['skew 2 -5000', { type: 'offset', ms: -5000 }],
    ['skew 2 +5000', { type: 'offset', ms: 5000 }],
    ['skew 2 x1.05', { type: 'rate', rate: 1.05 }],
    ['fill-disk 2', { type: 'fullDisk' }],
    ['corrupt 2', { type: 'corrupt' }],
  ])('faults of one replica: %s', (text, harm) => {
    expect(actionOf(text)).toEqual({ type: 'harm', who: 2, harm });
  });
});

describe('synod fault refuses', () => {
  test.each([
    ['partitoin 1', /unknown command 'partitoin'/],
    ['kill', /missing required argument 'replica'/],
    ['kill 0', /a number from 1 to 9, or "leader", not "0"/],
    ['kill 1 2', /too many arguments: "2"/],
    ['status 1', /too many arguments: "1"/],
    ['partition', /missing required argument 'group'/],
    ['partition 1,2 2', /2 is named twice/],
    ['partition 1,', /not ""/],
    ['cut 1', /missing required argument 'b'/],
    ['slow', /missing required argument 'a'/],
    ['slow 1', /missing required argument 'ms'/],
    ['cut 1 1', /1 does not have a link to itself/],
    ['drop 5 2 2', /2 does not have a link to itself/],
    ['heal 1', /only "links" can follow heal/],
    ['slow all 1 2 3', /"3" would be ignored/],
    ['drop 5 all 2', /not "all"/],
    ['slow 1 2 0', /MS must be a number from 1 to/],
    ['drop 101', /PERCENT must be a number from 0.1 to 100/],
    ['drop x', /PERCENT/],
    ['drop 5 1 2 3', /too many arguments: "3"/],
    ['flap 1 2', /missing required argument 'period'/],
    ['flap 1 2 1', /PERIOD must be a number from 50/],
    ['skew 1 soon', /or a rate from x0.5 to x2/],
    ['skew 1 x9', /a rate from/],
    ['kill 1 --compose --data a', /cannot be used with/],
    ['kill 1 --now', /--now/],
  ])('%s', (text, why) => {
    expect(() => actionOf(text)).toThrow(UsageError);
    expect(() => actionOf(text)).toThrow(why);
  });
});
