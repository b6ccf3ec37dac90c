/** Tracks async work started by a button. Further presses are ignored while it runs. */
import { useSignal } from '@preact/signals';

export interface Action {
  readonly isBusy: boolean;
  readonly failure: unknown;
  readonly run: (work: () => Promise<void>) => void;
}

export function useAction(): Action {
  const isBusy = useSignal(false);
  const failure = useSignal<unknown>(undefined);
  const run = (work: () => Promise<void>): void => {
    if (isBusy.peek()) return;
    isBusy.value = true;
    failure.value = undefined;
    void work()
      .catch((error: unknown) => (failure.value = error))
      .finally(() => (isBusy.value = false));
  };
  return { isBusy: isBusy.value, failure: failure.value, run };
}
