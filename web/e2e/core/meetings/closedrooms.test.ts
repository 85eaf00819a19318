// A canceled or unknown room: the preview, a waiting guest and a running meeting are each told.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { chromium, pictures, Server } from '../../lab/index.ts';
import type { ChromiumBrowser } from '../../lab/index.ts';
import { Device } from '../../messaging/messaging.mjs';

const server = new Server();
const options = { timeout: 120_000 };
const canceled = 'This meeting was canceled';
let browser: ChromiumBrowser;
let organizer: Device;
let meetingPath = '';

before(async () => {
  [browser] = await Promise.all([chromium(), server.start()]);
  organizer = await Device.open(browser, server, 'Alice Moreau');
  await organizer.claim(server);
}, options);

after(async () => {
  await browser?.close();
  await server.stop();
});

/** Opens a link whose check is slow, and counts the page's requests for devices. */
async function openWatched(name: string, path: string): Promise<{ guest: Device; countRequests(): number }> {
  let requests = 0;
  const prepare = async (page: Page) => {
    await page.exposeFunction('noteDeviceRequest', () => requests++);
    await page.addInitScript(() => {
      const { mediaDevices } = navigator;
      const request = mediaDevices.getUserMedia.bind(mediaDevices);
      mediaDevices.getUserMedia = (constraints) => {
        (window as unknown as { noteDeviceRequest(): void }).noteDeviceRequest();
        return request(constraints);
      };
    });
    await page.route('**/encryption', (route) => void setTimeout(() => void route.continue().catch(() => undefined), 1000));
  };
  return { guest: await Device.open(browser, server, name, path, { prepare }), countRequests: () => requests };
}

test('a cancellation warns the organizer, and reaches the meeting, the waiting room and an open preview', options, async () => {
  await organizer.click('schedule');
  await organizer.page.fill('#plan-title', 'Budget');
  await organizer.click('plan');
  await organizer.see('[data-action=calendar]');
  await organizer.page.keyboard.press('Escape');
  meetingPath = new URL(await (await organizer.see('a.plan')).getAttribute('href') ?? '', server.url).pathname;
  const home = await organizer.page.context().newPage();
  await home.goto(server.url);

  await organizer.page.click('a.plan');
  await organizer.click('join');
  await organizer.see('.meeting');
  await organizer.page.evaluate(() => window.sotto.setDoor({ lobby: true }));
  const [waiting, previewing] = await Promise.all([openWatched('Bob', `${meetingPath}?name=Bob`), openWatched('Chie', meetingPath)]);
  await waiting.guest.click('join');
  await organizer.see('[data-action=admit]');
  await previewing.guest.page.waitForFunction(() => window.sotto.own.camera);
  assert.ok(previewing.countRequests() > 0);

  // A proxy without a route answers 404 too, which says nothing about the room.
  await waiting.guest.page.route('**/encryption', (route) => route.fulfill({ status: 404, body: '404 page not found' }), { times: 1 });
  await waiting.guest.page.waitForResponse((response) => response.status() === 404);
  await waiting.guest.page.waitForResponse((response) => response.url().endsWith('/encryption') && response.ok());

  await home.click('[data-action=details]');
  await home.click('.host-link [data-action=cancel]');
  await home.getByText('This meeting is in progress.').waitFor();
  await home.screenshot({ path: join(pictures, 'cancel-in-progress.png') });
  await home.click('[data-action=cancel-confirm]');

  await waiting.guest.see('h1', canceled);
  await organizer.see('.strip', canceled);
  await organizer.page.locator('[data-action=admit]').waitFor({ state: 'detached' });
  assert.equal(await organizer.page.locator('[data-action=invite]').count(), 0);
  await organizer.page.screenshot({ path: join(pictures, 'canceled-meeting.png') });
  await previewing.guest.see('h1', canceled);
  for (const { guest } of [waiting, previewing]) assert.equal(await guest.page.evaluate(() => window.sotto.own.camera), null);
});

test('a canceled or mistyped link opens no device, even if the answer is slow', options, async () => {
  const mistyped = meetingPath.replace(/(?<=\/m\/)./, (first) => (first === 'a' ? 'b' : 'a'));
  for (const [path, title] of [[meetingPath, canceled], [mistyped, 'Meeting not found']] as const) {
    const { guest, countRequests } = await openWatched('Dan', path);
    await guest.see('h1', title);
    await guest.page.screenshot({ path: join(pictures, `closed-${title.split(' ').at(-1)}.png`) });
    assert.equal(await guest.page.locator('[data-action=join], [data-action=again]').count(), 0);
    assert.equal(countRequests(), 0);
  }
});
