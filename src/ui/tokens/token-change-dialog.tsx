/** A dialog that explains and confirms creating, editing, renewing or revoking a token. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { durationMs } from '../../client/duration.ts';
import { AUTH, type ListedToken, type Permissions } from '../../client/routes/auth.ts';
import type { Call } from '../../client/routes/call.ts';
import { unreachable } from '../../runtime/assert.ts';
import { apiDuration } from '../app/amounts.ts';
import { Dialog } from '../app/dialog.tsx';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { adoptToken, loadRights, rights } from '../kit/access.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { durationText } from '../kit/clock.ts';
import { send } from '../kit/connection.ts';
import { jsonOfRule, ruleOf } from '../kit/rules.ts';
import { TtlField } from '../kit/ttl-field.tsx';
import { changedRates, parseRates, RateFields, typedRates } from './rates.tsx';
import { NEW_RULE, type RuleDraft, RuleFields } from './rule-fields.tsx';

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
    name: 'Name',
    nameHint: 'Lower-case letters, digits and hyphens, such as web-shop.',
    badName: 'Use at most 64 lower-case letters, digits and hyphens.',
    admin: 'The name “admin” is reserved. Choose another one.',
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
    name: '名称',
    nameHint: '可使用小写字母、数字和连字符，例如 web-shop。',
    badName: '只能包含小写字母、数字和连字符，最长 64 个字符。',
    admin: '“admin”是保留名称，请换一个。',
  },
);

const NAME = /^[a-z0-9-]{0,64}$/;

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
}

export function TokenChangeDialog({ change, onClose, onDone }: DialogProps): JSX.Element {
  const { token, type } = change;
  const text = TEXT.value;
  const action = useAction();
  const name = useSignal(token?.name ?? '');
  const rules = useSignal<RuleDraft[]>(token?.rules.map(ruleOf) ?? [NEW_RULE]);
  const typed = useSignal(typedRates(token));
  const ttl = useSignal('');
  const overlap = useSignal('');
  const times = { ttl: apiDuration(ttl.value), overlap: apiDuration(overlap.value) };
  const ttlHint =
    token?.ttl === undefined ? text.ttlHint : text.ttlAgain(durationText(durationMs(token.ttl)));
  const isOpen = useRef(true);
  useEffect(() => () => void (isOpen.current = false), []);
  const hasFields = type === 'create' || type === 'edit';
  const isOwn = token !== undefined && token.name === rights.value?.name;
  const badName =
    name.value === 'admin' ? text.admin : NAME.test(name.value) ? undefined : text.badName;
  const rates = parseRates(typed.value);
  const isComplete = name.value !== '' && badName === undefined && rates !== undefined;
  const permissions = { rules: rules.value.map(jsonOfRule), ...rates };
  const request = isComplete ? callOf(change, name.value, { ...permissions, ...times }) : undefined;

  async function submit(call: TokenCall): Promise<void> {
    const { name: changed, token: secret } = await send(call);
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
        button={text.button[type]}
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
      </ChangeForm>
    </Dialog>
  );
}

interface Entered extends Permissions {
  readonly ttl: string | undefined;
  readonly overlap: string | undefined;
}

function callOf(
  { token, type }: TokenChange,
  name: string,
  entered: Entered,
): TokenCall | undefined {
  const { overlap, ttl, ...permissions } = entered;
  switch (type) {
    case 'create':
      return AUTH.tokenAdd({ name, ...permissions, ttl });
    case 'edit':
      return editOf(token, permissions);
    case 'renew':
      return AUTH.tokenRenew(name, { ttl, overlap });
    case 'revoke':
      return AUTH.tokenDelete(name);
    default:
      return unreachable(type);
  }
}

/** Sends only what the user has changed, so that the changes of others stay. */
function editOf(token: ListedToken, { rules, ...rates }: Permissions): TokenCall | undefined {
  const isSame = JSON.stringify(token.rules.map(ruleOf).map(jsonOfRule)) === JSON.stringify(rules);
  const changed = { ...(!isSame && { rules }), ...changedRates(token, rates) };
  return Object.keys(changed).length > 0 ? AUTH.tokenUpdate(token.name, changed) : undefined;
}
