// The lock, moderation across breakout rooms, and a meeting that was scheduled without an account.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chromium, Server } from '../../lab/index.ts';
import type { ChromiumBrowser, Person } from '../../lab/index.ts';
import { checkScreen, joinMeeting, laptop, openPreview, press } from './meetingui.mjs';

const server = new Server();
const options = { timeout: 180_000 };
let browser: ChromiumBrowser;

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
}, options);

after(async () => {
  await browser?.close();
  await server.stop();
});

const see = ({ page }: Person, selector: string, hasText: string | RegExp) => page.locator(selector, { hasText }).first().waitFor();
const preview = (name: string, more: object = {}): Promise<Person> => openPreview(browser, server, name, more);
const enter = async (name: string, more: object = {}): Promise<Person> => joinMeeting(await preview(name, more));

async function sendMessage({ page }: Person, text: string): Promise<void> {
  await page.locator('.panel textarea').fill(text);
  await page.keyboard.press('Enter');
}

test('a locked meeting says so, and its end clears the lock even if the server is killed', options, async () => {
  const ann = await enter('Ann');
  await press(ann, 'more', 'lock');
  await see(ann, '.invite', 'Nobody else can join');
  await see(ann, '[data-mark=locked]', 'Meeting locked');
  assert.equal(await ann.page.getByText('Share this link').count(), 0);
  await checkScreen(ann, 'locked-alone');
  const ben = await preview('Ben', { host: ann });
  await press(ben, 'join');
  await ben.page.getByText('This meeting is locked.').waitFor();

  await press(ann, 'leave');
  await see(ann, 'dialog', 'Ending the meeting unlocks it.');
  await checkScreen(ann, 'locked-leave');
  await press(ann, 'end');
  await ann.page.locator('.meeting').waitFor({ state: 'detached' });
  await server.kill();
  await server.start();
  await ben.page.reload();
  await joinMeeting(ben);
  await Promise.all([ann.close(), ben.close()]);
});

test('after leaving a locked meeting, only a host is offered to rejoin', options, async () => {
  const ann = await enter('Ann', { off: ['camera'] });
  const ben = await enter('Ben', { host: ann, off: ['camera'] });
  await press(ann, 'more', 'lock');
  await see(ben, '[data-mark=locked]', 'Meeting locked');
  await press(ben, 'leave', 'leave-confirm');
  await see(ben, '.over-body', 'The meeting is locked. You can rejoin with its link after a host unlocks it.');
  assert.equal(await ben.page.locator('[data-action=again]').count(), 0);
  await press(ann, 'leave', 'leave-confirm', 'again');
  await joinMeeting(ann);
  await Promise.all([ann.close(), ben.close()]);
});

test('a participant returns to a breakout room, where a host in the main room moderates', options, async () => {
  const ann = await enter('Ann');
  const ben = await enter('Ben', { host: ann, off: ['camera'] });
  await press(ann, 'chat');
  await sendMessage(ann, 'Back in ten minutes');
  await ann.page.reload();
  await joinMeeting(ann);
  await press(ann, 'chat');
  await see(ann, '.line.own', /You.*Back in ten minutes/);

  await press(ann, 'more', 'breakouts', 'open-breakouts');
  await see(ann, 'dialog', 'their chat, polls and whiteboards are deleted');
  await see(ben, '.strip', 'Room 1');
  await ann.page.keyboard.press('Escape');
  await press(ben, 'back');
  await see(ann, '.passage', 'Ben moved to this room');
  await see(ben, '.strip', 'Return to Room 1');
  await press(ben, 'rejoin-breakout');
  await ben.page.locator('[data-action=back]').waitFor();
  assert.deepEqual((await ann.page.locator('.passage').allInnerTexts()).slice(0, 2), ['Ben moved to another room', 'Ben moved to this room']);

  await ben.do(() => window.sotto.raiseHand(true));
  await see(ann, '.notice', 'Ben raised their hand in Room 1');
  await press(ann, 'hands-elsewhere');
  const row = ann.page.locator('.people li', { hasText: /Ben.*Room 1/ });
  await row.locator('.person-hand').waitFor();
  await row.locator('[data-action=mute]').click();
  await see(ben, '.notice', /muted/);
  await row.locator('.person-mic.off').waitFor();
  await row.locator('[data-action=person]').click();
  await press(ann, 'remove');
  await see(ann, '.confirm', 'guests wait for a host');
  await checkScreen(ann, 'breakouts-moderation');
  await press(ann, 'confirm');
  await ben.page.locator('.meeting').waitFor({ state: 'detached' });
  await Promise.all([ann.close(), ben.close()]);
});

test('a restart that ends the breakout rooms says so, and mutes those who were in them', options, async () => {
  const ann = await enter('Ann', { off: ['camera'] });
  const ben = await enter('Ben', { host: ann, off: ['camera'] });
  const readSources = (person: Person) => person.do(() => [window.sotto.own.microphone?.enabled, window.sotto.state.own.screen.on]);
  await press(ann, 'more', 'breakouts', 'open-breakouts');
  await see(ben, '.strip', 'Room 1');
  await ann.page.keyboard.press('Escape');

  // The reply to a host's join also names the room to return to, so that a rejoin does not mute the host.
  await ann.do(() => window.sotto.move('b1'));
  await ann.page.locator('[data-action=back]').waitFor();
  await ann.page.reload();
  await ann.do(() => {
    const parse = JSON.parse;
    JSON.parse = (text: string) => {
      const frame = parse(text);
      if (frame?.type === 'join.ok') document.body.dataset.assigned = frame.breakouts.assigned;
      return frame;
    };
  });
  await joinMeeting(ann);
  assert.equal(await ann.page.locator('body').getAttribute('data-assigned'), 'b1');
  await press(ann, 'back');
  await see(ann, '.strip', 'are open');

  await ben.do(() => {
    const canvas = document.createElement('canvas'); // cheaper to encode than a screen
    canvas.getContext('2d')?.fillRect(0, 0, 10, 10);
    navigator.mediaDevices.getDisplayMedia = async () => canvas.captureStream(1);
    return window.sotto.screen(true);
  });
  assert.deepEqual(await readSources(ben), [true, true]);
  await server.restart();
  await see(ben, '.breakout-loss', 'You were reconnected to the main room');
  await see(ann, '.breakout-loss', 'The breakout rooms closed');
  assert.deepEqual([await readSources(ann), await readSources(ben)], [[true, false], [false, false]]);
  await ann.page.waitForFunction(() => window.sotto.roster.find(({ name }) => name === 'Ben')?.tracks.every(({ source, muted }) => muted && source !== 'screen'));
  await checkScreen(ben, 'breakouts-lost');
  await press(ben, 'dismiss-breakout-loss');
  await ben.page.locator('.breakout-loss').waitFor({ state: 'detached' });
  await Promise.all([ann.close(), ben.close()]);
});

test('a meeting that was scheduled without an account can be edited and canceled', options, async () => {
  const ann = await browser.person('Ann', `${server.url}/?lang=en`, { viewport: laptop });
  const { page } = ann;
  const formatDay = (daysAhead: number) => new Date(Date.now() + daysAhead * 86_400_000).toISOString().slice(0, 10);
  const submitDay = async (daysAhead: number) => {
    await page.fill('#plan-day', formatDay(daysAhead));
    await press(ann, 'plan');
  };
  await press(ann, 'schedule');
  await page.fill('#plan-title', 'Interview');
  await submitDay(40);
  await see(ann, '.plan-card', 'Interview');
  await page.reload();
  await press(ann, 'details', 'edit-meeting');
  await page.fill('#plan-title', 'Second interview');
  await submitDay(-2);
  await see(ann, 'dialog [role=alert]', 'This time is in the past.');
  await submitDay(80);
  await see(ann, 'dialog [role=alert]', 'can host the meeting only until');
  await submitDay(50);
  await see(ann, '.plan-card', new RegExp(`Second interview.*at=${formatDay(50).slice(0, 4)}`));
  await see(ann, '.plans li', 'Second interview');
  assert.equal(await page.locator('.plans li').count(), 1);
  await checkScreen(ann, 'schedule-without-account');

  const room = await page.locator('.plans li').getAttribute('data-room');
  await press(ann, 'cancel-meeting');
  await see(ann, '[data-dialog=cancel-meeting]', 'stop working for good');
  await see(ann, '[data-dialog=cancel-meeting] [data-action=cancel]', 'Keep meeting');
  await press(ann, 'submit');
  await page.locator('.plans li').waitFor({ state: 'detached' });
  assert.equal(await page.evaluate(async (url) => (await fetch(url, { method: 'POST' })).status, `/api/v1/meetings/${room}/token`), 410);
  await ann.close();
});
