/** The charts of what the replicas reported: roles and ballots, lag, and memory. */
import uPlot from 'uplot';
import { lineStyle, PALETTE, type LineStyle } from '../palette.ts';
import type { Run } from '../run.ts';
import { rolesOf, statusAt, statusesOf, type Status } from '../statistics.ts';
import { clockText, countText, type Fact } from '../texts.ts';
import { colour } from '../theme.tsx';
import { laneLayout, type ChartSpec } from './chart-spec.ts';
import { hatch, type Pen } from './pen.ts';

const LANE_PX = 44;
const BAR_PX = 22;
const BALLOT_PX = 12;
const BALLOT_LABEL_PX = 44;
/** Makes uPlot extend a gap over the times at which only other replicas have samples. */
const EXPAND_NULLS = 2;
const SILENT = 'no response';

interface Replica {
  readonly id: number;
  readonly name: string;
  readonly swatch: LineStyle;
  readonly statuses: readonly Status[];
}

export function replicaCharts({ samples }: Run): readonly ChartSpec[] {
  const replicas = [...statusesOf(samples)].map(([id, statuses], index) => {
    return { id, name: `replica ${id}`, swatch: lineStyle(index), statuses };
  });
  if (replicas.length === 0) return [];
  const lag = {
    id: 'lag',
    title: 'Lag in chosen slots',
    subtitle: 'Behind the most advanced replica',
  };
  const memory = { id: 'memory', title: 'Memory', subtitle: 'Resident, MiB' };
  return [
    leadersChart(replicas),
    { ...lag, ...lines(replicas, 'lag') },
    { ...memory, ...lines(replicas, 'residentMiB') },
  ];
}

function lines(replicas: readonly Replica[], field: 'lag' | 'residentMiB') {
  const tables = replicas.map(({ statuses }): uPlot.AlignedData => {
    const points = statuses.flatMap(({ time, untilUs, [field]: value }) => [
      { time, value },
      // A `null` breaks the line.
      ...(untilUs === time ? [{ time: time + 1, value: null }] : []),
    ]);
    return [points.map(({ time }) => time), points.map(({ value }) => value)];
  });
  const data = uPlot.join(
    tables,
    tables.map(() => [EXPAND_NULLS, EXPAND_NULLS]),
  );
  return {
    legend: replicas,
    height: 90,
    yScale: { range: (_, __, most) => [0, Math.max(most, 4) * 1.08] },
    yAxis: {},
    series: replicas.map(({ swatch: { shades, dash } }) => {
      return { stroke: () => colour(shades), dash, width: 1.6, points: { show: false } };
    }),
    data: () => data,
    describe: ({ us }) => ({
      title: clockText(us, 1000),
      facts: replicas.map(({ name, statuses }) => {
        const value = statusAt(statuses, us)?.[field] ?? null;
        return [name, value === null ? SILENT : countText(value)];
      }),
    }),
  } satisfies Partial<ChartSpec>;
}

function leadersChart(replicas: readonly Replica[]): ChartSpec {
  const lanes = replicas.map(({ id, statuses }, index) => ({
    top: index * LANE_PX,
    y: index * LANE_PX + BAR_PX / 2,
    label: `r ${id}`,
    roles: rolesOf(statuses),
    ballots: statuses.filter((one, at) => ballotText(one) !== ballotText(statuses[at - 1])),
  }));
  return {
    id: 'leaders',
    title: 'Leader and ballot',
    subtitle: 'As reported by each replica',
    legend: replicas,
    note: `colour: the leader that the replica follows; full: leader; thin: follower; hatched: candidate; empty: ${SILENT}; ticks: new ballots (round.leader)`,
    ...laneLayout(lanes.length * LANE_PX, lanes),
    draw(pen) {
      for (const { top, roles, ballots } of lanes) {
        for (const status of roles) drawRole(pen, status, top, replicas);
        drawBallots(pen, ballots, top + BAR_PX + 2);
      }
    },
    describe({ us, y }) {
      const { name = '', statuses = [] } = replicas[Math.floor(y / LANE_PX)] ?? {};
      return {
        title: `${name} at ${clockText(us, 1000)}`,
        facts: statusFacts(statusAt(statuses, us)),
      };
    },
  };
}

function drawRole(pen: Pen, status: Status, top: number, replicas: readonly Replica[]): void {
  const { time, untilUs, replica, role, leader } = status;
  const followed = role === 'candidate' ? replica : leader;
  const { shades } = lineStyle(replicas.findIndex(({ id }) => id === followed));
  const box = pen.box(time, untilUs, top, BAR_PX);
  if (role === 'leader' || role === 'candidate') {
    pen.paint(box, role === 'leader' ? shades : hatch(shades));
    pen.label(role, box, role === 'leader' ? PALETTE.onColour : undefined);
    return;
  }
  pen.paint({ ...box, y: top + BAR_PX - 5, height: 5 }, shades);
  const text = leader === null ? `${role}, no leader known` : `${role} of ${leader}`;
  pen.label(text, { ...box, height: BAR_PX - 5 }, PALETTE.text);
}

/** A tick for each new ballot, with a label if there is room. */
function drawBallots(pen: Pen, ballots: readonly Status[], y: number): void {
  let freeX = 0;
  for (const status of ballots) {
    const tick = pen.box(status.time, status.time, y, BALLOT_PX);
    pen.paint(tick, PALETTE.text);
    if (tick.x < freeX) continue;
    pen.label(ballotText(status), { ...tick, width: BALLOT_LABEL_PX }, PALETTE.muted);
    freeX = tick.x + BALLOT_LABEL_PX;
  }
}

function ballotText(status: Status | undefined): string {
  return status?.ballot ? `${status.ballot.round}.${status.ballot.leader}` : 'none';
}

function statusFacts(status: Status | undefined): readonly Fact[] {
  if (status === undefined) return [['', SILENT]];
  const { role, leader, chosenUpTo, residentMiB } = status;
  return [
    ['Role', role],
    ['Leader', String(leader ?? 'none known')],
    ['Ballot', ballotText(status)],
    ['Chosen up to', countText(chosenUpTo)],
    ['Memory', residentMiB === null ? 'not known' : `${countText(residentMiB)} MiB`],
  ];
}
