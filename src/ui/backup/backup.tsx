/** The backup screen: downloads a backup, and shows instructions for restoring it. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { MAINTENANCE } from '../../client/routes/maintenance.ts';
import { download } from '../app/download.ts';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import { useAction } from '../kit/action.ts';
import { cliCommand } from '../kit/cli-commands.ts';
import { Command } from '../kit/command.tsx';
import { client } from '../kit/connection.ts';
import { UiError } from '../kit/explain.ts';
import { Failure } from '../kit/failure.tsx';
import { Screen, WRITE_CLUSTER } from '../kit/screen.tsx';
import { ShownRequest } from '../kit/shown-request.tsx';
import { sizeText } from '../../runtime/size-text.ts';

const TEXT = texts(
  {
    title: 'Backup',
    about:
      'A backup contains every write that was acknowledged before you asked for it. The cluster keeps serving meanwhile. Whoever has the file can read all keys.',
    start: 'Download a backup',
    cancel: 'Cancel',
    progress: (size: string) => `${size} received`,
    done: (name: string, size: string) => `The backup is complete: ${name}, ${size}.`,
    broken: 'The connection broke before the backup was complete, so no file was saved. Try again.',
    curl: 'The request. Use it for regular backups, and for stores of many gigabytes.',
    archive: 'A continuous archive, in a folder or in S3, can restore any moment:',
    restore: 'Restore',
    secured:
      'For a cluster from “synod init”, this prepares the data of all machines, and prints how to install it:',
    how: 'Otherwise a backup becomes a new cluster of one replica. Run this only once, for the member with the lowest id, whose data directory must be empty.',
    others: 'Then start that replica, and add the others in its web UI, under “Members”.',
  },
  {
    title: '备份',
    about:
      '备份包含此前所有已确认的写入，备份期间集群照常提供服务。文件中含有全部键值且未加密，请妥善保管。',
    start: '下载备份',
    cancel: '取消',
    progress: (size: string) => `已接收 ${size}`,
    done: (name: string, size: string) => `备份已完成：${name}，${size}。`,
    broken: '连接中断，备份未完成，文件未保存。请重试。',
    curl: '等效命令。定期备份或数据量达到数 GB 时，建议使用命令行。',
    archive: '持续归档可存放在本地目录或 S3 中，能恢复到任意时间点：',
    restore: '恢复',
    secured: '若集群由“synod init”创建，以下命令会为每台机器准备好数据，并给出安装命令：',
    how: '其他情况下，从备份恢复会得到一个单副本的新集群。只需对编号最小的成员执行一次，其数据目录必须为空。',
    others: '恢复后启动该副本，再到“成员”页面添加其他副本。',
  },
);

const EXAMPLE_FILE = 'today.backup';

export function Backup(): JSX.Element {
  const text = TEXT.value;
  const file = useSignal(EXAMPLE_FILE);
  return (
    <Screen title={text.title} needs={[WRITE_CLUSTER]}>
      <p>{text.about}</p>
      <Download onSaved={(name) => (file.value = name)} />
      <ShownRequest
        label={text.curl}
        flags={`--fail -o ${EXAMPLE_FILE}`}
        request={MAINTENANCE.snapshot()}
      />
      <p>{text.archive}</p>
      <Command text={cliCommand('backup', '--follow', 's3://backups/prod')} />
      <h2>{text.restore}</h2>
      <p>{text.secured}</p>
      <Command text={cliCommand('init', '--restore', file.value)} />
      <p>{text.how}</p>
      <Command text={cliCommand('restore', '--file', file.value, '--config', 'new-1.json')} />
      <p>{text.others}</p>
    </Screen>
  );
}

function Download({ onSaved }: { readonly onSaved: (name: string) => void }): JSX.Element {
  const text = TEXT.value;
  const action = useAction();
  const bytes = useSignal(0);
  const saved = useSignal<string | undefined>(undefined);
  const ending = useRef<AbortController>(undefined);
  const cancel = (): void => ending.current?.abort();
  useEffect(() => cancel, []);

  async function take(): Promise<void> {
    ending.current = new AbortController();
    const { signal } = ending.current;
    bytes.value = 0;
    saved.value = undefined;
    try {
      const file = await readBackup(signal, (count) => (bytes.value = count));
      if (file === undefined) throw new UiError(text.broken);
      download(file.name, [file.content]);
      saved.value = file.name;
      onSaved(file.name);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  return (
    <>
      <div class="row buttons">
        <button
          type="button"
          class="primary"
          aria-busy={action.isBusy}
          onClick={() => action.run(take)}
        >
          {text.start}
        </button>
        {action.isBusy && (
          <button type="button" onClick={cancel}>
            {text.cancel}
          </button>
        )}
        {action.isBusy && <span class="dim">{text.progress(sizeText(bytes.value))}</span>}
      </div>
      {action.failure !== undefined && <Failure error={action.failure} />}
      {saved.value !== undefined && (
        <Outcome>{text.done(saved.value, sizeText(bytes.value))}</Outcome>
      )}
    </>
  );
}

interface BackupFile {
  readonly name: string;
  readonly content: Blob;
}

const SILENCE_MS = 30_000;

/**
 * Downloads a backup with `fetch`, because a link cannot send a token. Returns `undefined` if the
 * stream broke off: the replica ends it cleanly only after a complete backup.
 */
async function readBackup(
  signal: AbortSignal,
  onProgress: (bytes: number) => void,
): Promise<BackupFile | undefined> {
  const response = await client.maintenance.snapshot({ signal });
  const [, name = 'synod.backup'] =
    /filename="(.+)"/.exec(response.headers.get('content-disposition') ?? '') ?? [];
  // Collect the download in blobs, which the browser can spill to disk, unlike arrays.
  const parts: Blob[] = [];
  let bytes = 0;
  try {
    for await (const piece of response.pieces(SILENCE_MS)) {
      parts.push(new Blob([new Uint8Array(piece)]));
      bytes += piece.length;
      onProgress(bytes);
    }
  } catch {
    return undefined;
  }
  return { name, content: new Blob(parts) };
}
