/** The `#/load` screen: requests, refusals, bytes and watches by token or user. */
import type { JSX } from 'preact';
import type { CallerLoad, LoadCounts } from '../../client/routes/cluster.ts';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { linkTo, route } from '../app/route.ts';
import { may, rights } from '../kit/access.ts';
import { client } from '../kit/connection.ts';
import { countText } from '../kit/figures.tsx';
import { isRemoved } from '../kit/live.ts';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { READ_ACCESS, READ_CLUSTER, Screen } from '../kit/screen.tsx';
import { sizeText } from '../../runtime/size-text.ts';

const TEXT = texts(
  {
    title: 'Load',
    period: 'Period',
    perSecond: 'Now',
    total: 'Total',
    about: {
      perSecond: 'Averages of about the last ten seconds, on both ports of all replicas.',
      total: 'Since each replica started, or since the caller was last idle there for an hour.',
    },
    refusal: 'A refusal is any error except “not found”, a failed condition and a held lock.',
    off: 'Access control is off, so the cluster cannot tell its clients apart.',
    noAnswer: (id: number) => `Replica ${id} does not answer, so its load is not included.`,
    none: 'There have been no requests yet.',
    refused: (share: string) => `${share} refused`,
    caller: 'Token or user',
    requests: 'Requests',
    refusals: 'Refusals',
    receivedBytes: 'Received',
    sentBytes: 'Sent',
    watches: 'Open watches',
    sort: 'Sort by',
    groups: new Map([
      ['(anonymous)', '(anonymous)'],
      ['(others)', '(all others)'],
    ]),
  },
  {
    title: '负载',
    period: '统计范围',
    perSecond: '实时',
    total: '累计',
    about: {
      perSecond: '最近约 10 秒的平均值，涵盖所有副本的 HTTP 和 etcd 端口。',
      total: '自各副本启动起累计；调用方在某个副本上空闲满 1 小时后，该副本会重新计数。',
    },
    refusal: '除“不存在”“条件不满足”和“锁被占用”之外的错误，均计入拒绝数。',
    off: '访问控制未启用，集群无法区分各个客户端。',
    noAnswer: (id) => `副本 ${id} 无响应，其负载未计入。`,
    none: '暂无请求。',
    refused: (share) => `${share} 被拒绝`,
    caller: '令牌或用户',
    requests: '请求数',
    refusals: '拒绝数',
    receivedBytes: '入站流量',
    sentBytes: '出站流量',
    watches: '当前监听数',
    sort: '排序',
    groups: new Map([
      ['(anonymous)', '（匿名）'],
      ['(others)', '（其余合计）'],
    ]),
  },
);

const EVERY_MS = 2_000;
const PERIODS = ['perSecond', 'total'] as const;
const COLUMNS = ['requests', 'refusals', 'receivedBytes', 'sentBytes', 'watches'] as const;

type Column = (typeof COLUMNS)[number];

interface Choice {
  readonly period: (typeof PERIODS)[number];
  readonly sort: Column;
}

export function Load(): JSX.Element {
  const { query } = route.value;
  const period = PERIODS.find((one) => one === query.get('period')) ?? 'perSecond';
  const sort = COLUMNS.find((one) => one === query.get('sort')) ?? 'requests';
  return (
    <Screen title={TEXT.value.title} needs={[READ_ACCESS]}>
      <Callers period={period} sort={sort} />
    </Screen>
  );
}

function Callers({ period, sort }: Choice): JSX.Element {
  const text = TEXT.value;
  const load = useReading('load', (signal) => client.cluster.load({ signal }), EVERY_MS);
  // The members do not answer a removed replica, and the screen says why.
  const missing = may(READ_CLUSTER) && isRemoved.value ? [] : load.value?.missing;
  return (
    <>
      {rights.value?.isOn === false && <Notice tone="info">{text.off}</Notice>}
      <nav class="tabs" aria-label={text.period}>
        {PERIODS.map((one) => (
          <a
            key={one}
            href={linkTo(['load'], { period: one, sort })}
            aria-current={one === period ? 'page' : undefined}
          >
            {text[one]}
          </a>
        ))}
      </nav>
      <p>{text.about[period]}</p>
      <ReadingState of={load} />
      {missing?.map(({ id }) => (
        <Notice key={id} tone="warn">
          {text.noAnswer(id)}
        </Notice>
      ))}
      {load.value && <LoadTable callers={load.value.callers} period={period} sort={sort} />}
      <p class="fine">{text.refusal}</p>
    </>
  );
}

function LoadTable(props: Choice & { readonly callers: readonly CallerLoad[] }): JSX.Element {
  const { callers, period, sort } = props;
  const text = TEXT.value;
  if (callers.length === 0) return <p class="empty">{text.none}</p>;
  const rows = callers
    .map((caller) => ({ name: caller.name, watches: caller.watches, ...caller[period] }))
    .toSorted((a, b) => b[sort] - a[sort]);
  return (
    <table class="load-list">
      <thead>
        <tr data-label={text.sort}>
          <th scope="col">{text.caller}</th>
          {COLUMNS.map((column) => (
            <th
              key={column}
              scope="col"
              class="number"
              aria-sort={column === sort ? 'descending' : undefined}
            >
              <a href={linkTo(['load'], { period, sort: column })}>{text[column]}</a>
              {column === sort && <span aria-hidden="true"> ↓</span>}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={row.name} class={row.refusals > 0 ? 'load-refused' : undefined}>
            <th scope="row">
              {text.groups.get(row.name) ?? row.name}{' '}
              {row.refusals > 0 && <span class="badge warn">{text.refused(shareText(row))}</span>}
            </th>
            {COLUMNS.map((column) => (
              <td key={column} class="number" data-label={text[column]}>
                {cellText(row[column], column, period)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function shareText({ refusals, requests }: LoadCounts): string {
  const percent = Math.min(100, (100 * refusals) / requests);
  return percent < 1 ? '<1%' : `${Math.floor(percent)}%`;
}

function cellText(value: number, column: Column, period: Choice['period']): string {
  const amount = column.endsWith('Bytes')
    ? sizeText(Math.ceil(value))
    : countText(Number(value.toFixed(1)));
  return period === 'perSecond' && column !== 'watches' ? `${amount}/s` : amount;
}
