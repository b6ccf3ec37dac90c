/** A write at a follower: in the course, and at a real replica. */
import { describe, expect, test } from 'vitest';
import { button, textOf } from './course/reader.ts';
import { hasBrowser, LOOKS, openView, sharedPage } from './support/page.ts';

const page = sharedPage();

describe.skipIf(!hasBrowser).each([LOOKS[0], LOOKS[2]])('$language, $theme, $width px', (look) => {
  const say = (english: string, chinese: string): string =>
    look.language === 'en' ? english : chinese;

  test('a student switches off the read bound, and gets a stale read', async () => {
    const view = await page().open('learn?at=clients', look);
    const { tab } = view;
    const figure = tab.getByRole('figure', { name: say('The long way', '绕远路') });
    expect(await figure.locator('.course-delays td').allTextContents()).toEqual(['4', '2']);
    await view.shoot('long-way');
    await tab.getByRole('link', { name: say('take over', '接手') }).click();
    expect(await textOf(tab, 'count')).toBe('4 / 8');
    await view.press(say('Rules', '规则'));
    expect(await textOf(tab, 'verdict')).toContain(say("'cat' is written", "'cat' 已写入"));
    await tab.getByRole('checkbox', { name: say('No read bound', '关掉读屏障') }).check();
    await view.press(say('Clients', '客户端'));
    await view.press(say('Read at R3', '在 R3 读取'));
    await view.press(say('Messages', '消息'));
    for (const name of ['readIndex', 'readIndexed']) {
      await button(tab.getByRole('group', { name }), say('Deliver', '送达')).click();
    }
    expect(await textOf(tab, 'verdict')).toContain(say('Stale read at R3', 'R3 读到旧数据'));
    await view.press(say('Clients', '客户端'));
    await view.press(say('Read at R1', '在 R1 读取'));
    await view.press(say('Messages', '消息'));
    for (const name of ['confirmLeader', 'leaderConfirmed']) {
      await button(tab.getByRole('group', { name }).last(), say('Deliver', '送达')).click();
    }
    expect(await textOf(tab, 'verdict')).toContain(say('Stale read at R1', 'R1 读到旧数据'));
    expect(await textOf(tab, 'exercise')).toContain(say('Go to step 4', '走到第 4 步'));
    await view.press(say('Clients', '客户端'));
    await view.shoot('stale-read');
    await view.press(say('Write it', '写入'));
    expect(await tab.locator('.machines-caption').textContent()).toBe("C → R1: write('fish')");
    await tab.evaluate('scrollTo(0, 0)');
    expect(await view.faults()).toEqual([]);
  });

  test('"Follow a write" draws the response from the replica that was asked', async () => {
    const { browser, cluster } = page();
    const id = (await cluster.leader()).id === 2 ? 3 : 2;
    const view = await openView(browser, `${cluster.replica(id).clientUrl}/ui/#/log`, look);
    await view.press(say('Follow a write', '跟踪一次写入'));
    await view.press(say('Write it', '写入'));
    await view.tab.locator('.log-commands li').first().waitFor();
    expect(await view.tab.locator('.lanes-events').textContent()).toContain(
      say(`response from R${id} to Client`, `R${id} 发给 客户端：响应`),
    );
    await view.shoot('followed-write');
    expect(await view.faults()).toEqual([]);
  });
});
