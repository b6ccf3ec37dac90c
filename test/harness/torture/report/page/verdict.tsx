/** The parts of the report that are text: the verdict, the checks, facts, and the faults. */
import type { JSX } from 'preact';
import type { Check, Finding, Verdict } from '../../run-record.ts';
import { MAX_FINDINGS_SHOWN, resultOf, type FaultSpan } from '../payload.ts';
import { Card, Facts, Table } from './elements.tsx';
import { operationAddress } from './navigation.tsx';
import { clockText, countText, durationText, faultDurationText, type Fact } from './texts.ts';
import { ThemeChoice } from './theme.tsx';

const SHAPES = { green: '✓', red: '✕', passed: '✓', failed: '✕', undecided: '?', skipped: '–' };
const WORST_FIRST = ['failed', 'undecided', 'passed', 'skipped'] as const;

export function Header({ verdict }: { readonly verdict: Verdict }): JSX.Element {
  const result = resultOf(verdict);
  return (
    <header>
      <div class="line">
        <p class={`stamp ${result}`} id="verdict">
          <span aria-hidden="true">{SHAPES[result]}</span> {result}
        </p>
        <h1>{verdict.name}</h1>
        <ThemeChoice />
      </div>
      <p class="lead">{summaryText(verdict)}</p>
      <p class="muted">
        {verdict.startedAt.replace('T', ' ').replace(/\.\d+Z$/, ' UTC')} · commit{' '}
        <code>{verdict.commit}</code> · seed <code>{verdict.seed}</code>
      </p>
      <FirstError checks={verdict.checks} />
    </header>
  );
}

function summaryText({ skipped, checks, operations, faults }: Verdict): string {
  if (skipped !== null) return `Skipped, because this host cannot execute the run: ${skipped}`;
  const count = (result: Check['result']) => checks.filter((one) => one.result === result).length;
  const others = WORST_FIRST.filter((result) => result !== 'passed' && count(result) > 0);
  const parts = others.map((result) => `, ${count(result)} ${result}`).join('');
  const total = countText(operations.ok + operations.failed + operations.unknown);
  const during = faults.length === 0 ? 'no faults' : `faults ${faults.join(', ')}`;
  return `${count('passed')} of ${checks.length} checks passed${parts}; ${total} operations under ${during}.`;
}

function FirstError({ checks }: Pick<Verdict, 'checks'>): JSX.Element | null {
  const errors = checks
    .filter(({ result }) => result === 'failed')
    .flatMap(({ name, findings }) => findings.map((finding) => ({ name, ...finding })));
  const first = errors.find(({ atUs }) => atUs !== undefined) ?? errors[0];
  if (first === undefined) return null;
  return (
    <p class="line first-error">
      <strong>First error</strong>
      <span class="wide">
        {first.name}: {first.text.trim().split('\n')[0]}
      </span>
      {linkTo(first, 'show the first error')}
    </p>
  );
}

export function Checks({ checks }: Pick<Verdict, 'checks'>): JSX.Element {
  const sorted = WORST_FIRST.flatMap((result) => checks.filter((one) => one.result === result));
  return (
    <Card title="Checks">
      <ul class="checks">
        {sorted.map((check, index) => (
          <li>{checkItem(check, index === 0 && check.result === 'failed')}</li>
        ))}
      </ul>
    </Card>
  );
}

function checkItem({ name, result, text, findings }: Check, isOpen: boolean): JSX.Element {
  const line = (
    <>
      <span class={`badge ${result}`}>
        <span aria-hidden="true">{SHAPES[result]}</span> {result}
      </span>
      <b>{name}</b> <span class="muted wide">{text}</span>
    </>
  );
  if (findings.length === 0) return <div class="line">{line}</div>;
  const more = findings.length - MAX_FINDINGS_SHOWN;
  return (
    <details open={isOpen}>
      <summary class="line">
        {line}
        <span class="count">
          {countText(findings.length)} {findings.length === 1 ? 'finding' : 'findings'}
        </span>
      </summary>
      <Table name="findings" columns={['#', 'What is wrong', 'Process', 'Start', 'Timeline']}>
        {findings.slice(0, MAX_FINDINGS_SHOWN).map((finding, index) => (
          <tr>
            <td class="number">{index + 1}</td>
            <td>
              <pre>{finding.text}</pre>
            </td>
            <td class="number">{finding.process !== undefined && `process ${finding.process}`}</td>
            <td class="number">{finding.atUs !== undefined && clockText(finding.atUs)}</td>
            <td>{linkTo(finding, 'show')}</td>
          </tr>
        ))}
      </Table>
      {more > 0 && <p class="muted">and {countText(more)} more in verdict.json</p>}
    </details>
  );
}

function linkTo({ atUs, process }: Finding, text: string): JSX.Element | null {
  return atUs === undefined ? null : <a href={operationAddress(atUs, process)}>{text}</a>;
}

export function RunFacts({ verdict }: { readonly verdict: Verdict }): JSX.Element {
  const { host, operations, recovery, messages } = verdict;
  const facts: readonly Fact[] = [
    ['Workloads', verdict.workloads.join(', ') || 'none'],
    ['Faults', verdict.faults.join(', ') || 'none'],
    ['Replicas', String(verdict.replicas)],
    ['Length', `${verdict.minutes} min`],
    ...countFacts('Operations', { ...operations }),
    ['Serving again after', recoveryText(recovery.serviceMs)],
    ['Replicas equal after', recoveryText(recovery.equalMs)],
    ['Node', host.node],
    ['Kernel', host.kernel],
    ['Cores', String(host.cores)],
    ...countFacts('Messages', messages),
  ];
  return (
    <Card title="The run">
      <Facts facts={facts} />
    </Card>
  );
}

/** `droppedForLimit` becomes "dropped for limit". */
function countFacts(what: string, counts: Readonly<Record<string, number>>): readonly Fact[] {
  return Object.entries(counts).map(([name, count]) => [
    `${what} ${name.replaceAll(/[A-Z]/g, ' $&').toLowerCase()}`,
    countText(count),
  ]);
}

function recoveryText(ms: number | null): string {
  return ms === null ? 'not measured' : durationText(ms * 1000);
}

export function Faults({ faults }: { readonly faults: readonly FaultSpan[] }): JSX.Element {
  return (
    <Card title="Faults" subtitle={String(faults.length)}>
      {faults.length === 0 ? (
        <p class="muted">This run had no faults.</p>
      ) : (
        <Table name="faults" columns={['Start', 'Duration', 'Fault', 'Description', 'Replicas']}>
          {faults.map((fault) => (
            <tr>
              <td class="number">
                <a href={`#from=${fault.beginUs}&to=${fault.endUs ?? ''}`}>
                  {clockText(fault.beginUs, 1000)}
                </a>
              </td>
              <td class="number">{faultDurationText(fault)}</td>
              <td>{fault.fault}</td>
              <td>{fault.text}</td>
              <td>{fault.replicas.join(', ')}</td>
            </tr>
          ))}
        </Table>
      )}
    </Card>
  );
}
