/** The `#/tokens` screen, which lists and manages the cluster's access tokens. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import type { AuthStatus, ListedToken } from '../../client/routes/auth.ts';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { Outcome } from '../app/outcome.tsx';
import { useUnsavedWork } from '../app/unsaved-work.ts';
import { may } from '../kit/access.ts';
import { cliCommand } from '../kit/cli-commands.ts';
import { Command } from '../kit/command.tsx';
import { client } from '../kit/connection.ts';
import { CursorPages, FIRST_PAGE } from '../kit/cursor-pages.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { RuleList } from '../kit/rule-list.tsx';
import { ruleOf } from '../kit/rules.ts';
import { READ_ACCESS, Screen, WRITE_ACCESS } from '../kit/screen.tsx';
import { RateCells, RateHeads } from './rates.tsx';
import { isCountingDown, TimeLeft } from './time-left.tsx';
import { type Done, type TokenChange, TokenChangeDialog } from './token-change-dialog.tsx';
import { Users } from './users.tsx';

const TEXT = texts(
  {
    title: 'Tokens',
    about:
      'A token may do what its rights allow, and nothing else. The admin token is a setting of the replicas, and is not listed.',
    off: 'Access control is off: anyone who can reach a replica may do anything.',
    turnOn:
      'To manage tokens, give every replica the same admin token with the setting adminTokenFile, and restart them one after the other. If they have one, and access control was turned off:',
    kept: 'These tokens are kept, and count again when access control is on.',
    readOnly:
      'Your token may list tokens. To change them, use one that may read and change tokens.',
    none: 'There are no tokens yet.',
    name: 'Name',
    rights: 'May',
    declared: 'Declared by a program, such as the Helm chart, which undoes changes by hand.',
    remaining: 'Time left',
    actions: 'Actions',
    create: 'New token',
    edit: 'Edit',
    renew: 'Renew',
    revoke: 'Revoke',
    done: {
      create: (name: string) => `The token “${name}” was created.`,
      edit: (name: string) => `The rights of “${name}” were changed.`,
      renew: (name: string) => `The token “${name}” has a new secret.`,
      revoke: (name: string) => `The token “${name}” was revoked.`,
    },
    once: 'Copy the secret now. The cluster keeps only its hash, and cannot show it again.',
    hide: 'I have saved it',
    unsaved:
      'A token’s new secret is shown only on this screen. If you leave without copying it, you will have to renew the token.',
  },
  {
    title: '令牌',
    about: '令牌只能执行已授权的操作。管理员令牌在副本配置中指定，不在此列出。',
    off: '访问控制未启用：任何能连接到副本的客户端都拥有全部权限。',
    turnOn:
      '如需管理令牌，请通过配置项 adminTokenFile 为所有副本设置相同的管理员令牌，然后逐个重启。如果已经设置，只是手动关闭了访问控制，请运行：',
    kept: '以下令牌仍然保留，重新启用访问控制后即可生效。',
    readOnly: '当前令牌只能查看令牌列表。如需修改，请换用对令牌有读写权限的令牌。',
    none: '暂无令牌。',
    name: '名称',
    rights: '权限',
    declared: '由程序（如 Helm chart）声明，手动修改会被它还原。',
    remaining: '剩余有效期',
    actions: '操作',
    create: '新建令牌',
    edit: '编辑',
    renew: '轮换',
    revoke: '吊销',
    done: {
      create: (name: string) => `已创建令牌“${name}”。`,
      edit: (name: string) => `已更新令牌“${name}”的权限。`,
      renew: (name: string) => `已为令牌“${name}”生成新密钥。`,
      revoke: (name: string) => `已吊销令牌“${name}”。`,
    },
    once: '密钥只显示这一次，请立即复制并妥善保存。集群只存储其哈希值。',
    hide: '我已保存',
    unsaved: '令牌的新密钥只在此页面显示。如果尚未复制就离开，只能再次轮换该令牌。',
  },
);

const EVERY_MS = 2_000;
const COUNTDOWN_MS = 1_000;
const ACTIONS = ['edit', 'renew', 'revoke'] as const;

export function Tokens(): JSX.Element {
  return (
    <Screen title={TEXT.value.title} needs={[READ_ACCESS]}>
      <TokenList />
    </Screen>
  );
}

function TokenList(): JSX.Element {
  const text = TEXT.value;
  const cursors = useSignal(FIRST_PAGE);
  const cursor = cursors.value.at(-1);
  const everyMs = useSignal(EVERY_MS);
  const read = async (signal: AbortSignal): Promise<AuthStatus> => {
    const status = await client.auth.status({ cursor, signal });
    // Tokens expire by the cluster's time, so the browser's clock cannot count down for them.
    everyMs.value = status.tokens.some(isCountingDown) ? COUNTDOWN_MS : EVERY_MS;
    return status;
  };
  const page = useReading(`${cursor}`, read, everyMs.value);
  const open = useSignal<TokenChange | undefined>(undefined);
  const outcomes = useSignal<readonly Done[]>([]);
  const { enabled, next, tokens = [] } = page.value ?? {};
  const awaitedSecrets = useSignal(0);
  const hasSecret =
    awaitedSecrets.value > 0 || outcomes.value.some(({ secret }) => secret !== undefined);
  useUnsavedWork(hasSecret ? text.unsaved : undefined);
  const mayChange = enabled === true && may(WRITE_ACCESS);
  const ask = (change?: TokenChange): void => {
    open.value = change;
    // Refetch tokens whenever the dialog closes: even a failed request may have taken effect.
    if (change === undefined) page.again();
  };
  const finish = (done: Done): void => {
    // Keep showing each new secret until the user hides it or it stops being valid.
    const secrets = outcomes.value.filter(
      ({ name, secret }) => secret !== undefined && (name !== done.name || done.type === 'edit'),
    );
    outcomes.value = [done, ...secrets];
    page.again();
  };
  const hide = (done: Done): void => {
    outcomes.value = outcomes.value.map((one) =>
      one === done ? { ...one, secret: undefined } : one,
    );
  };
  return (
    <>
      {outcomes.value.map((done) => (
        <Result key={done} done={done} onHide={() => hide(done)} />
      ))}
      <ReadingState of={page} />
      {enabled === false && (
        <Notice tone="warn" title={text.off}>
          <p>{text.turnOn}</p>
          <Command text={cliCommand('access', 'on', '--token-file', 'admin.token')} />
        </Notice>
      )}
      {enabled === false && tokens.length > 0 && <p>{text.kept}</p>}
      {enabled === true && <p>{text.about}</p>}
      {enabled === true && !mayChange && <Notice tone="info">{text.readOnly}</Notice>}
      {mayChange && (
        <div class="row buttons">
          <button type="button" class="primary" onClick={() => ask({ type: 'create' })}>
            {text.create}
          </button>
        </div>
      )}
      {enabled === true && tokens.length === 0 && <p class="empty">{text.none}</p>}
      {tokens.length > 0 && <TokenTable tokens={tokens} onChange={mayChange ? ask : undefined} />}
      <CursorPages cursors={cursors} next={next} />
      <Users isShown={enabled !== undefined} mayChange={mayChange} />
      {open.value !== undefined && (
        <TokenChangeDialog
          change={open.value}
          awaitedSecrets={awaitedSecrets}
          onDone={finish}
          onClose={() => ask()}
        />
      )}
    </>
  );
}

function Result({
  done,
  onHide,
}: {
  readonly done: Done;
  readonly onHide: () => void;
}): JSX.Element {
  const { name, secret, type } = done;
  const text = TEXT.value;
  if (secret === undefined) return <Outcome>{text.done[type](name)}</Outcome>;
  return (
    <Outcome tone="warn">
      <p>
        <strong>{text.done[type](name)}</strong> {text.once}
      </p>
      <Command text={secret} />
      <button type="button" onClick={onHide}>
        {text.hide}
      </button>
    </Outcome>
  );
}

interface TokenTableProps {
  readonly tokens: readonly ListedToken[];
  /** Callback to edit, renew or revoke a token, or `undefined` if changes are not allowed. */
  readonly onChange: ((change: TokenChange) => void) | undefined;
}

function TokenTable({ onChange, tokens }: TokenTableProps): JSX.Element {
  const text = TEXT.value;
  return (
    <table class="stacks tokens-list">
      <thead>
        <tr>
          <th scope="col">{text.name}</th>
          <th scope="col">{text.rights}</th>
          <RateHeads />
          <th scope="col">{text.remaining}</th>
          {onChange !== undefined && (
            <th scope="col" class="number">
              {text.actions}
            </th>
          )}
        </tr>
      </thead>
      <tbody>
        {tokens.map((token) => (
          <tr key={token.name}>
            <th scope="row" id={`token-of-${token.name}`}>
              {token.name}
            </th>
            <td data-label={text.rights} class="long">
              <RuleList rules={token.rules.map(ruleOf)} />
              {token.declared && <p class="fine">{text.declared}</p>}
            </td>
            <RateCells rates={token} />
            <td data-label={text.remaining}>
              <TimeLeft token={token} />
            </td>
            {onChange !== undefined && (
              <td>
                <div class="row row-actions">
                  {ACTIONS.map((type) => (
                    <button
                      key={type}
                      type="button"
                      class="small"
                      aria-describedby={`token-of-${token.name}`}
                      onClick={() => onChange({ type, token })}
                    >
                      {text[type]}
                    </button>
                  ))}
                </div>
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
