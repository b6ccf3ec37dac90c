/** The recorded runs view, which opens a trace file from the file picker or by drag and drop. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { language, texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { Command } from '../kit/command.tsx';
import { attempt, openFiles, openRun, openSample } from './open-run.ts';
import { RunViewer } from './run-viewer.tsx';

const TEXT = texts(
  {
    title: 'Recorded runs',
    about: 'Step through a run of the simulator or of torture, and see what led to a bug.',
    sample: 'Watch a sample',
    sampleAbout:
      'A client writes a key to three replicas. The leader crashes, another takes over, and the first one catches up.',
    open: 'Open a trace',
    drop: 'Or drop it anywhere here. The file stays on your computer.',
    reading: (name: string) => `Reading ${name}`,
    failed: (name: string) => `Cannot open ${name}`,
    simulator: 'Record a simulated cluster',
    simulatorHow:
      'Run this in a checkout of Synod. The trace has every message, vote and fault. When a seed fails, the simulator saves a short version in runs/simulate by itself.',
    torture: 'Record a real cluster',
    tortureHow:
      "Run this in a checkout of Synod, and open runs/latest/trace.jsonl. It has the clients' calls, the faults, and the status of each replica.",
  },
  {
    title: '运行记录',
    about: '逐步回放模拟器或 torture 的一次运行，看清错误是怎样发生的。',
    sample: '观看示例',
    sampleAbout:
      '客户端向三个副本写入一个键。随后领导者崩溃，另一个副本接任，原来的领导者重启后追上进度。',
    open: '打开记录文件',
    drop: '也可以把文件拖到这里。文件不会上传。',
    reading: (name: string) => `正在读取 ${name}`,
    failed: (name: string) => `无法打开 ${name}`,
    simulator: '记录模拟集群',
    simulatorHow:
      '在 Synod 的源码目录里运行下面的命令，每条消息、每次投票和故障都会记下来。某个种子失败时，模拟器还会自动把精简后的记录存到 runs/simulate。',
    torture: '记录真实集群',
    tortureHow:
      '在 Synod 的源码目录里运行下面的命令，再打开 runs/latest/trace.jsonl。其中有客户端的调用、故障和各副本的状态。',
  },
);

export function Runs(): JSX.Element {
  const isDragging = useFileDrop();
  const run = openRun.value;
  return (
    <div class={isDragging ? 'runs runs-dragging stack' : 'runs stack'}>
      <div class="row runs-title">
        <h1>{TEXT.value.title}</h1>
        {run !== undefined && (
          <div class="row">
            {run.name !== undefined && (
              <button type="button" onClick={() => void openSample()}>
                {TEXT.value.sample}
              </button>
            )}
            <FilePicker />
          </div>
        )}
      </div>
      <Attempt />
      {run === undefined ? <Introduction /> : <RunViewer key={run} {...run} />}
    </div>
  );
}

function FilePicker(): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <button type="button" onClick={() => input.current?.click()}>
        {TEXT.value.open}
      </button>
      <input
        ref={input}
        type="file"
        hidden
        onChange={({ currentTarget }) => {
          void openFiles([...(currentTarget.files ?? [])]);
          // Reset the input, so that picking the same file again fires another change event.
          currentTarget.value = '';
        }}
      />
    </>
  );
}

function Attempt(): JSX.Element | null {
  const now = attempt.value;
  if (now === undefined) return null;
  if (now.type === 'reading')
    return (
      <label>
        {TEXT.value.reading(now.name)}
        <progress value={now.share} />
      </label>
    );
  return (
    <Notice tone="bad" title={TEXT.value.failed(now.name)}>
      {now.error.text[language.value]}
    </Notice>
  );
}

function Introduction(): JSX.Element {
  const words = TEXT.value;
  return (
    <>
      <p>{words.about}</p>
      <div class="row card">
        <button type="button" class="primary" onClick={() => void openSample()}>
          {words.sample}
        </button>
        <p>{words.sampleAbout}</p>
      </div>
      <div class="empty runs-drop">
        <FilePicker />
        {words.drop}
      </div>
      <div class="cards runs-sources">
        <section class="card">
          <h2>{words.simulator}</h2>
          <p>{words.simulatorHow}</p>
          <Command text="npm run simulate -- --seed 7 --save runs/7.jsonl" />
        </section>
        <section class="card">
          <h2>{words.torture}</h2>
          <p>{words.tortureHow}</p>
          <Command text="npm run torture" />
        </section>
      </div>
    </>
  );
}

/** Accepts file drops anywhere in the window. Returns whether a file is being dragged over it. */
function useFileDrop(): boolean {
  const [isDragging, setDragging] = useState(false);
  useLayoutEffect(() => {
    const listening = new AbortController();
    const onDrag = (event: DragEvent): void => {
      if (event.dataTransfer?.types.includes('Files') !== true) return;
      event.preventDefault();
      setDragging(event.type === 'dragover');
      if (event.type === 'drop') void openFiles([...event.dataTransfer.files]);
    };
    for (const type of ['dragover', 'dragleave', 'drop'] as const) {
      addEventListener(type, onDrag, { signal: listening.signal });
    }
    return () => listening.abort();
  }, []);
  return isDragging;
}
