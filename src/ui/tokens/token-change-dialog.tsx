/** A dialog that explains and confirms creating, editing, renewing or revoking a token. */
import { type Signal, useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { durationMs } from '../../client/duration.ts';
import { SynodError } from '../../client/errors.ts';
import { pagesOf } from '../../client/listing.ts';
import type { MatchOptions } from '../../client/routes/admin-change.ts';
import { AUTH, type ListedToken, type Permissions } from '../../client/routes/auth.ts';
import type { Call } from '../../client/routes/call.ts';
import { unreachable } from '../../runtime/assert.ts';
import { apiDuration } from '../app/amounts.ts';
import { Dialog } from '../app/dialog.tsx';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { onSessionEnd } from '../app/session.ts';
import { adoptToken, loadRights, rights } from '../kit/access.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { AuditNoteField, Conflict, useCheckedChange } from '../kit/checked-change.tsx';
import { durationText } from '../kit/clock.ts';
import { client } from '../kit/connection.ts';
import { UiError } from '../kit/explain.ts';
import { RuleList } from '../kit/rule-list.tsx';
import { jsonOfRule, rebasedRules, ruleOf } from '../kit/rules.ts';
import { TtlField } from '../kit/ttl-field.tsx';
import {
  changedRates,
  parseRates,
  rateFacts,
  RateFields,
  rebasedRates,
  typedRates,
} from './rates.tsx';
import { NEW_RULE, type RuleDraft, RuleFields } from './rule-fields.tsx';
import { TimeLeft } from './time-left.tsx';

const TEXT = texts(
  {
    title: {
      create: () => 'Create a token',
      edit: (name: string) => `Change the rights of ${name}`,
      renew: (name: string) => `Renew ${name}`,
      revoke: (name: string) => `Revoke ${name}`,
    },
    button: {
      create: 'Create the token',
      edit: 'Save the rights',
      renew: 'Renew the token',
      revoke: 'Revoke the token',
    },
    effect: {
      create: 'Its secret is shown once, in the next step.',
      edit: 'The new rights apply at once, also to open watches. The secret stays the same.',
      renew:
        'The token gets a new secret, which is shown once. The old one stops working at once, so clients fail until they have the new one.',
      revoke:
        'Clients with this token are refused at once, and their watches end. This cannot be undone.',
    },
    overlapping:
      'The token gets a new secret, which is shown once. The old one works until the overlap ends, unless it expires earlier.',
    ttl: 'Time to live',
    ttlHint: 'For example 12h or 30 days. If empty, the token never expires.',
    ttlAgain: (time: string) => `For example 12h or 30 days. If empty, it is ${time} again.`,
    overlap: 'Overlap',
    overlapHint: 'How long the old secret stays valid, such as 1h. Leave it empty for none.',
    own: 'This is the token that you are using here.',
    changed: 'Somebody has changed or renewed this token in the meantime. Now it may:',
    gone: 'Somebody has revoked this token in the meantime.',
    remaining: 'Time left',
    name: 'Name',
    nameHint: 'Lower-case letters, digits and hyphens, such as web-shop.',
    badName: 'Use at most 64 lower-case letters, digits and hyphens.',
    admin: 'The name “admin” is reserved. Choose another one.',
    taken: 'There is a token with this name: choose another name, or renew that token.',
    probablyYours:
      'Your earlier attempt probably created this token: close this dialog, and press Renew in its row to get a secret.',
  },
  {
    title: {
      create: () => '新建令牌',
      edit: (name: string) => `修改 ${name} 的权限`,
      renew: (name: string) => `轮换 ${name} 的密钥`,
      revoke: (name: string) => `吊销 ${name}`,
    },
    button: { create: '创建令牌', edit: '保存权限', renew: '确认轮换', revoke: '确认吊销' },
    effect: {
      create: '密钥将在创建后显示，且只显示一次。',
      edit: '新权限立即生效，对已建立的监听同样有效。密钥保持不变。',
      renew: '将生成新密钥，且只显示一次。旧密钥立即失效，客户端换用新密钥后才能继续访问。',
      revoke: '使用该令牌的客户端将立即无法访问，已建立的监听也会断开。此操作不可撤销。',
    },
    overlapping: '将生成新密钥，且只显示一次。旧密钥在过渡期内仍可使用，但不会超过其原有效期。',
    ttl: '有效期',
    ttlHint: '例如 12h 或 30 天。留空表示永不过期。',
    ttlAgain: (time: string) => `例如 12h 或 30 天。留空则按原有效期（${time}）重新计时。`,
    overlap: '过渡期',
    overlapHint: '旧密钥继续有效的时长，例如 1h。留空表示立即失效。',
    own: '这是你当前正在使用的令牌。',
    changed: '该令牌刚被其他人修改或轮换，当前权限和限制如下：',
    gone: '该令牌刚被其他人吊销。',
    remaining: '剩余有效期',
    name: '名称',
    nameHint: '可使用小写字母、数字和连字符，例如 web-shop。',
    badName: '只能包含小写字母、数字和连字符，最长 64 个字符。',
    admin: '“admin”是保留名称，请换一个。',
    taken: '同名令牌已存在，请换一个名称，或轮换该令牌的密钥。',
    probablyYours:
      '该令牌很可能是你上一次操作创建的，请关闭此对话框，在它所在的行点击“轮换”获取密钥。',
  },
);

const NAME = /^[a-z0-9-]{0,64}$/;

/** The names of tokens whose creation had an unknown outcome. They outlive the dialog. */
const maybeCreated = new Set<string>();
onSessionEnd(() => maybeCreated.clear());

export type TokenChange =
  | { readonly type: 'create'; readonly token?: undefined }
  | { readonly type: 'edit' | 'renew' | 'revoke'; readonly token: ListedToken };

export interface Done {
  readonly type: TokenChange['type'];
  readonly name: string;
  readonly secret: string | undefined;
}

type TokenCall = Call<{ readonly name: string; readonly token?: string }>;

interface DialogProps {
  readonly change: TokenChange;
  /** Called on success even if the dialog has closed, because the secret is sent only once. */
  readonly onDone: (done: Done) => void;
  readonly onClose: () => void;
  /** Counts the secrets that have been asked for and have yet to arrive. */
  readonly awaitedSecrets: Signal<number>;
}

export function TokenChangeDialog(props: DialogProps): JSX.Element {
  const { awaitedSecrets, change, onClose, onDone } = props;
  const { token, type } = change;
  const text = TEXT.value;
  const action = useAction();
  const name = useSignal(token?.name ?? '');
  const rules = useSignal<RuleDraft[]>(token?.rules.map(ruleOf) ?? [NEW_RULE]);
  const typed = useSignal(typedRates(token));
  const ttl = useSignal('');
  const overlap = useSignal('');
  const times = { ttl: apiDuration(ttl.value), overlap: apiDuration(overlap.value) };
  const checked = useCheckedChange({
    name: name.value,
    listed: token,
    read: () => findToken(name.value),
    onChanged: (now, before = now) => {
      rules.value = rebasedRules(before.rules.map(ruleOf), rules.value, now.rules.map(ruleOf));
      typed.value = rebasedRates(before, typed.value, now);
    },
  });
  const { note, seen } = checked;
  const isGone = type !== 'create' && seen === undefined;
  const ttlHint =
    seen?.ttl === undefined ? text.ttlHint : text.ttlAgain(durationText(durationMs(seen.ttl)));
  const isOpen = useRef(true);
  useEffect(() => () => void (isOpen.current = false), []);
  const hasFields = type === 'create' || type === 'edit';
  const isOwn = token !== undefined && token.name === rights.value?.name;
  const badName =
    name.value === 'admin' ? text.admin : NAME.test(name.value) ? undefined : text.badName;
  const rates = parseRates(typed.value);
  const isComplete = !isGone && name.value !== '' && badName === undefined && rates !== undefined;
  const permissions = { rules: rules.value.map(jsonOfRule), ...rates };
  const entered = { name: name.value, ...permissions, ...times };
  const request = isComplete ? callOf(type, seen, entered, checked.options) : undefined;

  async function submit(call: TokenCall): Promise<void> {
    const secrets = Number(type === 'create' || type === 'renew');
    awaitedSecrets.value += secrets;
    const result = await checked
      .send(call)
      .catch((error: unknown) => {
        throw type === 'create' ? creationFailure(entered.name, error) : error;
      })
      .finally(() => (awaitedSecrets.value -= secrets));
    if (result === undefined) return;
    const { name: changed, token: secret } = result;
    maybeCreated.delete(changed);
    if (isOwn && secret !== undefined) adoptToken(secret);
    if (isOwn && type !== 'revoke') void loadRights();
    if (isOpen.current) onClose();
    onDone({ type, name: changed, secret });
  }

  return (
    <Dialog title={text.title[type](name.value)} isWide={hasFields} onClose={onClose}>
      <ChangeForm
        request={request}
        isUnchanged={isComplete && request === undefined}
        action={action}
        button={isGone ? undefined : text.button[type]}
        isDangerous={!hasFields && times.overlap === undefined}
        onSubmit={submit}
        onCancel={onClose}
      >
        {hasFields && (
          <div class="fields">
            {type === 'create' && (
              <Field
                label={text.name}
                hint={text.nameHint}
                problem={badName}
                isRequired
                isFirst
                value={name.value}
                onInput={(value) => (name.value = value.trim())}
              />
            )}
            {type === 'create' && <TtlField ttl={ttl} label={text.ttl} hint={ttlHint} />}
            <RateFields typed={typed} />
          </div>
        )}
        {hasFields && <RuleFields rules={rules} />}
        {type === 'renew' && (
          <>
            <TtlField ttl={ttl} label={text.ttl} hint={ttlHint} />
            <TtlField ttl={overlap} label={text.overlap} hint={text.overlapHint} />
          </>
        )}
        <p>{times.overlap === undefined ? text.effect[type] : text.overlapping}</p>
        {isOwn && <p class="notice warn">{text.own}</p>}
        <AuditNoteField note={note} />
        <Conflict
          of={checked}
          what={isGone ? text.gone : text.changed}
          facts={seen && factsOf(seen)}
        >
          {seen && <RuleList rules={seen.rules.map(ruleOf)} />}
        </Conflict>
      </ChangeForm>
    </Dialog>
  );
}

/** After a lost response, advice to choose another name would leave an unused token behind. */
function creationFailure(name: string, error: unknown): unknown {
  if (!(error instanceof SynodError)) return error;
  if (error.outcome === 'unknown') maybeCreated.add(name);
  if (error.code !== 'token_exists') return error;
  return new UiError(maybeCreated.has(name) ? TEXT.value.probablyYours : TEXT.value.taken);
}

function factsOf(token: ListedToken): readonly (readonly [string, ComponentChildren])[] {
  const text = TEXT.value;
  return [...rateFacts(token), [text.remaining, <TimeLeft key="time" token={token} />]];
}

async function findToken(name: string): Promise<ListedToken | undefined> {
  for await (const { tokens } of pagesOf((cursor) => client.auth.status({ cursor }))) {
    const token = tokens.find((one) => one.name === name);
    if (token !== undefined) return token;
  }
  return undefined;
}

interface Entered extends Permissions {
  readonly name: string;
  readonly ttl: string | undefined;
  readonly overlap: string | undefined;
}

function callOf(
  type: TokenChange['type'],
  seen: ListedToken | undefined,
  { name, overlap, ttl, ...permissions }: Entered,
  options: MatchOptions,
): TokenCall | undefined {
  switch (type) {
    case 'create':
      // A name that is taken is refused without a condition.
      return AUTH.tokenAdd({ name, ...permissions, ttl }, { note: options.note });
    case 'edit':
      return seen && editOf(seen, permissions, options);
    case 'renew':
      return AUTH.tokenRenew(name, { ttl, overlap, ...options });
    case 'revoke':
      return AUTH.tokenDelete(name, options);
    default:
      return unreachable(type);
  }
}

/** Sends only what the user has changed. */
function editOf(
  token: ListedToken,
  { rules, ...rates }: Permissions,
  options: MatchOptions,
): TokenCall | undefined {
  const isSame = JSON.stringify(token.rules.map(ruleOf).map(jsonOfRule)) === JSON.stringify(rules);
  const changed = { ...(!isSame && { rules }), ...changedRates(token, rates) };
  return Object.keys(changed).length > 0
    ? AUTH.tokenUpdate(token.name, changed, options)
    : undefined;
}
