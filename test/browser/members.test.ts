/** Changes of a real cluster, made in the web UI. */
import { describe, expect, test } from 'vitest';
import { READY_LIMIT_MS } from '../harness/processes/replica-cluster.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { layOutCluster } from '../support/cluster.ts';
import { addressOf, voters, votersAt } from '../support/members.ts';
import { hasBrowser, sharedBrowser, UiPage, type View } from './support/page.ts';

const browser = sharedBrowser();

async function choose(view: View, id: number, name: string): Promise<void> {
  await view.tab
    .getByRole('row', { name: `Replica ${id}` })
    .getByRole('button', { name, exact: true })
    .click();
}

async function check(view: View, address: ReturnType<typeof addressOf>): Promise<void> {
  await view.fill('Id of the new replica', `${address.id}`);
  await view.fill('Address for peers', address.peerUrl);
  await view.fill('Address for clients', address.clientUrl);
  await view.press('Check the change');
}

describe.skipIf(!hasBrowser)('members', () => {
  test('are added, promoted, made leader, moved, replaced and removed', async () => {
    const cluster = await layOutCluster({ replicas: 5, founders: 3 });
    await cluster.startOnly([1, 2, 3]);
    const view = await new UiPage(browser(), cluster).open('members');
    view.expectFailures(409, 503);

    await view.press('Add a replica');
    await view.tab.getByRole('checkbox').uncheck();
    await check(view, addressOf(cluster, 4));
    // It does not run yet: the dry run warns, and the change is refused.
    await view.sees('Replica 4 did not answer');
    await view.press('Add a replica');
    await view.tab
      .locator('dialog')
      .getByRole('alert')
      .getByText(/replica 4/i)
      .waitFor();
    for (const id of [4, 5]) cluster.replica(id).start();
    for (const id of [4, 5]) {
      await waitFor(() => cluster.replica(id).status(), { what: 'start', limitMs: READY_LIMIT_MS });
    }
    await view.press('Add a replica');
    await view.sees('follows without a vote');
    await cluster.replica(4).becomeReady(READY_LIMIT_MS);

    await choose(view, 4, 'Give read lease');
    await view.press('Check the change');
    await view.press('Give replica 4 a read lease');
    await view.sees('holds read lease (1 s)');
    await choose(view, 4, 'End read lease');
    await view.press('End the read lease of replica 4');
    await view.sees('The read lease of replica 4 is off');

    await choose(view, 4, 'Set priority');
    await view.fill('Priority', '7');
    await view.press('Check the change');
    await view.sees('Replica 4 has no vote');
    await view.press('Set the priority of replica 4');
    await view.sees('priority 7');
    await choose(view, 4, 'Set priority');
    await view.fill('Priority', '0');
    await view.press('Check the change');
    await view.press('Set the priority of replica 4');
    await view.tab.getByText('priority 7').waitFor({ state: 'detached' });

    await choose(view, 4, 'Promote');
    await view.tab.getByRole('row', { name: 'Voters 1, 2, 3 1, 2, 3, 4' }).waitFor();
    expect(await votersAt(cluster, 1)).toEqual([1, 2, 3]);
    await view.press('Promote replica 4');
    await voters(cluster, [1, 2, 3, 4]);

    const successor = (await cluster.leader()).id === 4 ? 2 : 4;
    await choose(view, successor, 'Make leader');
    await view.press(`Make replica ${successor} the leader`);
    await view.sees('Leadership was handed');
    expect((await cluster.leader()).id).toBe(successor);

    const moved = addressOf(cluster, 2).clientUrl.replace('127.0.0.1', 'localhost');
    await choose(view, 2, 'Move');
    await view.fill('Address for clients', moved.replace('http:', 'https:'));
    await view.press('Check the change');
    await view.sees('Nothing was changed yet');
    // New input needs a new check.
    await view.fill('Address for clients', moved);
    await view.press('Check the change');
    await view.press('Move replica 2');
    await view.tab.getByRole('cell', { name: moved }).waitFor();

    await cluster.replica(3).kill();
    await view.go('cluster');
    await view.tab.getByRole('link', { name: 'replace replica 3' }).click();
    await check(view, addressOf(cluster, 5));
    await view.press('Replace replica 3');
    await voters(cluster, [1, 2, 4, 5]);

    await choose(view, 5, 'Remove');
    await view.sees(/-X DELETE \S+\/v1\/cluster\/members\/5$/);
    await view.fill('Note (optional)', 'the rack is retired');
    await view.press('Remove replica 5');
    await view.sees('Replica 5 was removed');
    await expect.poll(() => cluster.replica(1).wholeLog()).toContain('the rack is retired');
    await voters(cluster, [1, 2, 4]);

    await view.press('Change the quorums');
    await view.fill('Votes for an election (phase 1)', '3');
    await view.press('Check the change');
    await view.press('Change the quorums');
    await view.sees('An election needs 3 of the voters');
    await view.go('members?do=level');
    await view.press('Finish the upgrade');
    await view.sees('The upgrade is finished.');
    await view.go('cluster');
    await view.sees('none may fail');
    expect(await view.faults()).toEqual([]);
  });
});
