/** Undoes a revision as `synod undo` does: shows the plan, asks, writes, and reports. */
import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { SynodError } from '../../client/errors.ts';
import type { Key } from '../../client/names.ts';
import { Dialog } from '../app/dialog.tsx';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import { may } from '../kit/access.ts';
import { useAction } from '../kit/action.ts';
import { NoteField, noteOf } from '../kit/note-field.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { keysText } from './folder-counts.ts';
import { NoQuorum } from './quorum.tsx';
import { Undone, UndoPlan } from './undo-report.tsx';
import { previewUndo, runUndo, type Tally } from './undo-run.ts';

const TEXT = texts(
  {
    undo: 'Undo',
    title: (revision: number) => `Undo revision ${revision}`,
    confirm: (keys: string) => `Set back ${keys}`,
    narrow: 'Preview this folder’s part only',
    outdated: 'Nothing was changed: keys have changed since the preview. Check the new one.',
    cancel: 'Cancel',
    close: 'Close',
  },
  {
    undo: '撤销',
    title: (revision: number) => `撤销修订 ${revision}`,
    confirm: (keys: string) => `还原 ${keys}`,
    narrow: '仅预览当前目录下的部分',
    outdated: '未做任何修改：预览之后又有键发生了变化，请核对最新的预览。',
    cancel: '取消',
    close: '关闭',
  },
);

/** Leaves room in the note for what was undone. */
const OWN_NOTE_BYTES = 124;

interface Undoing {
  readonly open: (revision: number) => void;
  /** Whether the last undo ran to its end. */
  readonly isDone: boolean;
  /** Whether an undo has set back any key. */
  readonly hasWritten: boolean;
  /** The dialog, and the result. That appears even if the dialog was closed meanwhile. */
  readonly view: JSX.Element;
}

export function useUndo(folder: Key, onUndone: () => void): Undoing {
  const opened = useSignal<number | undefined>(undefined);
  const result = useSignal<Tally | undefined>(undefined);
  const hasWritten = useSignal(false);
  const finish = (tally: Tally): void => {
    if (opened.peek() === tally.undo.revision) opened.value = undefined;
    result.value = tally;
    hasWritten.value ||= tally.written + tally.same > 0;
    onUndone();
  };
  const open = (revision: number): void => {
    result.value = undefined;
    opened.value = revision;
  };
  const view = (
    <>
      {result.value !== undefined && <Undone tally={result.value} />}
      {opened.value !== undefined && (
        <UndoDialog
          revision={opened.value}
          folder={folder}
          onDone={finish}
          onClose={() => (opened.value = undefined)}
        />
      )}
    </>
  );
  const isDone = result.value !== undefined && result.value.failure === undefined;
  return { open, view, isDone, hasWritten: hasWritten.value };
}

interface UndoableProps {
  readonly revision: number;
  readonly onUndone: () => void;
  readonly children: ComponentChildren;
}

/** Shows what the user has just done for as long as that holds, and offers to undo it. */
export function Undoable({ children, onUndone, revision }: UndoableProps): JSX.Element {
  const { hasWritten, isDone, open, view } = useUndo('', onUndone);
  return (
    <>
      {!hasWritten && children}
      {view}
      {!isDone && (
        <div class="row buttons">
          <button type="button" onClick={() => open(revision)}>
            {TEXT.value.undo}
          </button>
        </div>
      )}
    </>
  );
}

interface UndoDialogProps {
  readonly revision: number;
  readonly folder: Key;
  readonly onDone: (tally: Tally) => void;
  readonly onClose: () => void;
}

function UndoDialog({ folder, onClose, onDone, revision }: UndoDialogProps): JSX.Element {
  const text = TEXT.value;
  const action = useAction();
  const isNarrowed = useSignal(false);
  const outdated = useSignal<Tally | undefined>(undefined);
  const written = useSignal(0);
  const note = useSignal('');
  const form = useRef<HTMLFormElement>(null);
  const reading = useReading(`${isNarrowed.value}`, (signal) =>
    previewUndo({ revision, folder, isNarrowed: isNarrowed.peek() }, signal),
  );
  const plan = reading.value === outdated.value ? undefined : reading.value;

  function confirm(event: MouseEvent): void {
    // The second half of a double click must not confirm a plan that the first brought up.
    if (plan === undefined || event.detail > 1 || form.current?.reportValidity() === false) return;
    action.run(async () => {
      const tally = await runUndo(plan, noteOf(note.value), (keys) => (written.value = keys));
      if (tally !== undefined) return onDone(tally);
      outdated.value = plan;
      reading.again();
    });
  }

  const isRefused = reading.failure instanceof SynodError && reading.failure.status === 403;
  const ownsFolder = folder.length > 0 && may({ allow: 'write', part: 'keys', name: folder });
  return (
    <Dialog title={text.title(revision)} onClose={onClose}>
      {outdated.value !== undefined && (
        <Outcome key={outdated.value.skipped} tone="warn">
          {text.outdated}
        </Outcome>
      )}
      <NoQuorum />
      <ReadingState of={reading} />
      {plan !== undefined && <UndoPlan plan={plan} />}
      {plan !== undefined && plan.written > 0 && (
        <form ref={form} onSubmit={(event) => event.preventDefault()}>
          <NoteField note={note} reservedBytes={OWN_NOTE_BYTES} />
        </form>
      )}
      {written.value > 0 && (
        <progress aria-label={text.undo} value={written.value} max={plan?.written} />
      )}
      <div class="row">
        {plan !== undefined && plan.written > 0 && (
          <button
            type="button"
            class={plan.deleted + plan.skipped > 0 ? 'dangerous' : 'primary'}
            aria-busy={action.isBusy}
            onClick={confirm}
          >
            {text.confirm(keysText(plan.written))}
          </button>
        )}
        {isRefused && ownsFolder && !isNarrowed.value && (
          <button type="button" onClick={() => (isNarrowed.value = true)}>
            {text.narrow}
          </button>
        )}
        <button type="button" onClick={onClose}>
          {action.isBusy ? text.close : text.cancel}
        </button>
      </div>
    </Dialog>
  );
}
