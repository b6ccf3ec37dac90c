/** A host that is closed while it opens its storage. The databases are then closed under it. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { StorageError } from '../../src/storage/database/storage-error.ts';
import * as storage from '../harness/simulator/disk/open-storage.ts';
import { CalmWorld } from '../replica/calm-world.ts';

const NOT_OPEN = new StorageError('cannot read from the database: Database is not open');

/** Restarts a follower, and leaves it to the test how the opening of its storage ends. */
function opening() {
  const world = new CalmWorld(3).start();
  const [id = 0] = world.followers;
  world.replica(id).crash('kill');
  const open = vi.spyOn(storage, 'openWatched').mockReturnValue(undefined);
  onTestFinished(() => open.mockRestore());
  world.replica(id).start();
  world.until(() => open.mock.calls.length > 0, 'an opening');
  return { host: world.host(id), fail: () => open.mock.lastCall?.[2](NOT_OPEN) };
}

test('storage that fails to open ends the process', () => {
  expect(opening().fail).toThrow('Database is not open');
});

test('a storage open error is ignored once the host is closed', () => {
  const { fail, host } = opening();
  const closed = vi.fn<() => void>();
  host.close(1_000, closed);
  expect(closed).toHaveBeenCalledOnce();
  expect(fail).not.toThrow();
});
