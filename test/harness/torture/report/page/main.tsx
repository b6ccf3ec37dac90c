/** The entry of the report's script: reads the data, and puts the page together. */
import { render } from 'preact';
import type { Payload } from '../payload.ts';
import { ChartCard, Plot } from './charts/chart.tsx';
import { latencyChart } from './charts/latency.ts';
import { overviewChart, rateChart } from './charts/rate.ts';
import { replicaCharts } from './charts/replicas.ts';
import { timelineChart } from './charts/timeline.ts';
import { followAddress, followKeys, Help, Selected, Tools } from './navigation.tsx';
import { openRun } from './run.ts';
import { followTheme } from './theme.tsx';
import { Checks, Faults, Header, RunFacts } from './verdict.tsx';
import { View } from './view.ts';

async function readPayload(): Promise<Payload> {
  const bytes = atob(document.getElementById('payload')?.textContent ?? '');
  const packed = new Uint8Array(bytes.length).map((_, at) => bytes.charCodeAt(at));
  const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream('gzip'));
  return new Response(stream).json();
}

followTheme();
const run = openRun(await readPayload());
const view = new View(run);
const timeline = timelineChart(view);
const charts = [rateChart(run), latencyChart(run), ...replicaCharts(run)];

render(
  <>
    <Header verdict={run.verdict} />
    <main>
      <Checks checks={run.verdict.checks} />
      <RunFacts verdict={run.verdict} />
      <nav class="card navigator" aria-label="Visible part of the run">
        <Plot view={view} chart={overviewChart(view)} />
        <Tools view={view} />
      </nav>
      <ChartCard view={view} chart={timeline}>
        <Help />
        <Selected view={view} />
      </ChartCard>
      {charts.map((chart) => (
        <ChartCard view={view} chart={chart} />
      ))}
      <Faults faults={run.faults} />
    </main>
  </>,
  document.body.appendChild(document.createElement('div')),
);
followKeys(view);
followAddress(view, timeline.scrollTo);
document.body.dataset['ready'] = 'yes';
