/** Messages and commands in the form that traces show. Only used while a trace is recorded. */
import { decodeBatch } from '../../../../src/kv/batch-codec.ts';
import { decodeCommand } from '../../../../src/kv/command-codec.ts';
import type { AccessOperation } from '../../../../src/kv/access/access-operations.ts';
import { isAccessOperation } from '../../../../src/kv/access/access-codec.ts';
import type { Rule } from '../../../../src/kv/access/rules.ts';
import type { LeaseOperation } from '../../../../src/kv/leases/lease-operations.ts';
import type { Condition, Operation } from '../../../../src/kv/operation.ts';
import { END_OF_KEYS } from '../../../../src/kv/system-records.ts';
import type { Action, Guard, Transaction } from '../../../../src/kv/transactions/transaction.ts';
import { unreachable } from '../../../../src/runtime/assert.ts';
import { formatBallot } from '../../../../src/paxos/ballot.ts';
import type { Command, Proposal } from '../../../../src/paxos/command.ts';
import type { PromiseMessage, Status } from '../../../../src/paxos/messages.ts';
import type {
  Forward,
  ForwardedOutcome,
  PeerMessage,
} from '../../../../src/transport/messages/messages.ts';
import type {
  ChosenResponse,
  ChosenRequest,
  SnapshotResponse,
} from '../../../../src/transport/network.ts';
import { type Content, contentName, numberOfMark, numberOfPut } from '../clients/content.ts';
import type { MessageBody, ProposalBody } from './trace-event.ts';

/** Longer values are shortened in a trace. */
const MAX_VALUE_CHARS = 24;
const TEXT = new TextDecoder();

export function messageBody(message: PeerMessage): MessageBody {
  const { type } = message;
  switch (message.type) {
    case 'prepare':
      return { ...balloted(message), from: message.from };
    case 'promise':
      return promiseBody(message);
    case 'accept':
      return {
        ...balloted(message),
        slot: message.slot,
        command: commandText(message.command),
        chosenUpTo: message.chosenUpTo,
      };
    case 'accepted':
      return { ...balloted(message), slot: message.slot };
    case 'campaignChecked':
      return { ...refusalBody(message), granted: message.granted };
    case 'rejected':
      return refusalBody(message);
    case 'heartbeat':
    case 'announce':
    case 'takeOver':
      return { ...balloted(message), chosenUpTo: message.chosenUpTo };
    case 'checkCampaign':
    case 'heard':
      return balloted(message);
    case 'confirmLeader':
    case 'leaderConfirmed':
    case 'confirmRead':
      return { ...balloted(message), nonce: message.nonce };
    case 'readConfirmed':
      return { ...balloted(message), nonce: message.nonce, ...slotOf(message.bound?.readIndex) };
    case 'leaseReturned':
      return { type, nonce: message.lastNonce };
    case 'readIndex':
      return { type, nonce: message.nonce };
    case 'readIndexed':
      return { ...balloted(message), nonce: message.nonce, ...slotOf(message.readIndex) };
    case 'handOver':
      return { ...balloted(message), to: message.to };
    case 'status':
      return statusBody(message);
    case 'epochEnded':
      return { type, slot: message.slot };
    case 'forward':
      return forwardBody(message);
    case 'forwarded':
      return { type, ...outcomeBody(message.outcome) };
    case 'trace':
    case 'traced':
      return { type, ballot: formatBallot(message.ballot), slot: message.slot };
    case 'wake':
    case 'introduce':
    case 'genesis':
    case 'genesisStored':
      return { type };
    case 'genesisRefused':
      return { type, text: message.reason };
    default:
      return unreachable(message);
  }
}

/** A request for chosen slots. It does not travel as a peer message. */
export function fetchBody(request: ChosenRequest): MessageBody {
  return { type: 'fetch', from: request.from };
}

/** A chunk of a snapshot, or why there is none. */
export function chunkBody(answer: SnapshotResponse | undefined): MessageBody {
  if (answer === undefined) return { type: 'snapshotRefused' };
  if (answer.type !== 'snapshotChunk') return { type: answer.type };
  return { type: 'snapshotChunk', slot: answer.slot, part: answer.index };
}

/** Undefined: the peer had nothing to send. */
export function fetchedBody(answer: ChosenResponse | undefined): MessageBody {
  if (answer?.type === 'trimmed') return { type: 'trimmed', slot: answer.floor };
  return { type: 'fetched', proposals: (answer?.proposals ?? []).map(proposalBody) };
}

/** For example `put k1='a', delete k2` or `noop 3.1`. */
export function commandText(command: Command): string {
  if (command.type === 'noop') return `noop ${formatBallot(command.ballot)}`;
  if (command.type === 'stop') return `stop ${command.membership.epoch - 1}`;
  return orStrange(command.bytes, () => {
    const texts = decodeBatch(command.bytes).map((bytes) => operationTextOf(bytes));
    return texts.join(', ');
  });
}

export function operationText(operation: Operation): string {
  switch (operation.type) {
    case 'put':
      return `put ${operation.key}='${contentText(operation)}'${conditionText(operation)}`;
    case 'delete':
      return `delete ${operation.key}${conditionText(operation)}`;
    case 'deleteRange':
      return `delete ${operation.prefix}*`;
    case 'increment':
      return `${operation.key} += ${operation.by}${conditionText(operation)}`;
    case 'transaction':
      return transactionText(operation);
    case 'compact':
      return `compact to ${operation.revision}`;
    case 'quotaSet':
      return `quota ${operation.prefix}*: ${operation.maxKeys ?? '-'} keys, ${operation.maxBytes ?? '-'} bytes${operation.keeps ? `, but keep ${operation.keeps}` : ''}`;
    case 'quotaDelete':
      return `delete quota ${operation.prefix}*`;
    case 'firstRevision':
    case 'recordBackup':
      return 'first revision';
    default:
      return isAccessOperation(operation) ? accessText(operation) : leaseText(operation);
  }
}

function accessText(operation: AccessOperation): string {
  switch (operation.type) {
    case 'accessBegin':
      return 'begin access control';
    case 'accessSwitch':
      return `turn access control ${operation.isOn ? 'on' : 'off'}`;
    case 'tokenCreate':
    case 'tokenChange': {
      const verb = operation.type === 'tokenCreate' ? 'create' : 'change';
      const kept = 'keeps' in operation ? `, but keep ${operation.keeps.join(', ')}` : '';
      return `${verb} token ${operation.name}: ${operation.rules.map(ruleText).join(', ')}${kept}`;
    }
    case 'tokenRenew':
      return `renew token ${operation.name}`;
    case 'tokenDelete':
      return `delete token ${operation.name}`;
    case 'usersChange':
      return JSON.stringify(operation.change);
    default:
      return unreachable(operation);
  }
}

function ruleText(rule: Rule): string {
  if ('keys' in rule) return `${rule.allow} ${rule.keys}*`;
  if ('locks' in rule) return `${rule.allow} locks ${rule.locks}*`;
  if ('ownLeases' in rule) return `${rule.allow} own leases`;
  return `${rule.allow} ${'leases' in rule ? 'leases' : 'the cluster'}`;
}

function leaseText(operation: LeaseOperation): string {
  switch (operation.type) {
    case 'leaseGrant':
      return `lease ${operation.lease === undefined ? '' : `${operation.lease} `}of ${operation.ttlMs} ms`;
    case 'leaseRenew':
      return `renew lease ${operation.lease}`;
    case 'leaseRevoke':
      return `revoke lease ${operation.lease}`;
    case 'lockAcquire':
      return `lock ${operation.name} for ${operation.ttlMs} ms, wait ${operation.waitMs} ms`;
    case 'lockLeave':
      return `leave ${operation.name}, ${operation.waiter}${operation.givesBack ? ', give back' : ''}`;
    case 'lockRenew':
      return `renew lock ${operation.name}`;
    case 'lockRelease':
      return `release lock ${operation.name}`;
    case 'expire': {
      const leases = operation.leases.map(({ lease }) => `lease ${lease}`);
      const keys = operation.keys.map(({ key }) => key);
      return `expire ${[...leases, ...keys].join(' ')}`;
    }
    default:
      return unreachable(operation);
  }
}

function operationTextOf(bytes: Uint8Array): string {
  return orStrange(bytes, () => operationText(decodeCommand(bytes).operation));
}

/** A trace must be readable to its end, even if a bug produced bytes that cannot be decoded. */
function orStrange(bytes: Uint8Array, textOf: () => string): string {
  try {
    return textOf();
  } catch {
    return `${bytes.length} undecodable bytes`;
  }
}

function transactionText({ guards, otherwise, whenMet }: Transaction): string {
  const real = guards.filter(({ operand }) => !isMark(operand));
  const condition = real.length === 0 ? '' : ` if ${real.map(guardText).join(' and ')}`;
  const last = otherwise === undefined ? '' : ` else {${otherwise.map(actionText).join('; ')}}`;
  return `{${whenMet.map(actionText).join('; ')}}${condition}${last}`;
}

/** Whether a condition only identifies a simulated client's write. Such conditions are hidden. */
function isMark(operand: Guard['operand']): boolean {
  return typeof operand === 'number' && numberOfMark(operand) !== undefined;
}

function guardText(guard: Guard): string {
  const key = guard.end === undefined ? guard.key : `each of ${rangeText(guard.key, guard.end)}`;
  if (guard.type === 'exists') return `${key} is ${guard.operand ? 'there' : 'absent'}`;
  const { comparison, operand, type } = guard;
  const text = typeof operand === 'number' ? `${operand}` : `'${TEXT.decode(operand)}'`;
  return `${key}'s ${type} ${comparison} ${text}`;
}

function rangeText(start: string, end: string | undefined): string {
  return `${start}..${end === END_OF_KEYS ? '' : (end ?? '')}`;
}

function actionText(action: Action): string {
  switch (action.type) {
    case 'put':
      return `put ${action.key}${action.keepValue === true ? ' again' : `='${contentText(action)}'`}`;
    case 'delete':
    case 'get':
      return `${action.type} ${action.key}`;
    case 'deletePrefix':
      return `delete ${action.prefix}*`;
    case 'deleteKeys':
      return `delete ${rangeText(action.start, action.end)}`;
    case 'transaction':
      return transactionText(action);
    case 'list':
      return `list from ${action.start}, ${action.limit}`;
    case 'increment':
      return `${action.key} += ${action.by}`;
    default:
      return unreachable(action);
  }
}

function conditionText({ condition }: { readonly condition?: Condition }): string {
  const { ifMatch, ifNoneMatch } = condition ?? {};
  const match = ifMatch === '*' ? ' if present' : revisionsText('if revision', ifMatch);
  const noneMatch =
    ifNoneMatch === '*' ? ' if absent' : revisionsText('if not revision', ifNoneMatch);
  return match + noneMatch;
}

function revisionsText(condition: string, revisions: readonly number[] = []): string {
  const real = revisions.filter((revision) => !isMark(revision));
  return real.length === 0 ? '' : ` ${condition} ${real.join(' or ')}`;
}

/** The value, or the short name of a value that a simulated client wrote. */
function contentText(content: Content): string {
  if (numberOfPut(content) !== undefined) return contentName(content);
  const { value } = content;
  const text = TEXT.decode(value.subarray(0, MAX_VALUE_CHARS));
  return value.length > MAX_VALUE_CHARS ? `${text}...` : text;
}

function balloted(message: {
  readonly type: string;
  readonly ballot: { readonly round: number; readonly leader: number };
}): MessageBody {
  return { type: message.type, ballot: formatBallot(message.ballot) };
}

function refusalBody(
  message: Extract<PeerMessage, { readonly type: 'rejected' | 'campaignChecked' }>,
): MessageBody {
  return { ...balloted(message), promised: formatBallot(message.promised) };
}

function promiseBody(message: PromiseMessage): MessageBody {
  const { accepted, chosenUpTo, part, parts } = message;
  return {
    ...balloted(message),
    chosenUpTo,
    proposals: accepted.map(proposalBody),
    ...(parts === 1 ? {} : { part, parts }),
  };
}

function proposalBody({ slot, ballot, command }: Proposal): ProposalBody {
  return { slot, ballot: formatBallot(ballot), command: commandText(command) };
}

function statusBody({ type, promised, chosenUpTo, appliedUpTo }: Status): MessageBody {
  return { type, promised: formatBallot(promised), chosenUpTo, appliedUpTo };
}

function forwardBody({ type, ballot, command }: Forward): MessageBody {
  return { type, ballot: formatBallot(ballot), command: operationTextOf(command) };
}

function outcomeBody(outcome: ForwardedOutcome): Partial<MessageBody> {
  if (outcome.type !== 'applied') return { outcome: outcome.type, text: outcome.reason };
  return { outcome: outcome.type, slot: outcome.slot, text: outcome.answer.type };
}

function slotOf(slot: number | undefined): Partial<MessageBody> {
  return slot === undefined ? {} : { slot };
}
