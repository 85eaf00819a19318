// A viewer's way to the stage and back, with real browsers.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chromium, Person, sameSecurityCode, Server, until } from '../../lab/index.ts';
import type { ChromiumBrowser } from '../../lab/index.ts';
import { Device } from '../../messaging/messaging.mjs';
import { checkScreen, joinMeeting, laptop, openPreview, phone, press } from '../meetings/meetingui.mjs';
import { copyViewerLink, showsText } from './viewers.mjs';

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

const see = ({ page }: Person, selector: string, hasText = '') => page.locator(selector, { hasText }).first().waitFor();
const miss = ({ page }: Person, selector: string) => page.locator(selector).first().waitFor({ state: 'detached' });
const submit = ({ page }: Person) => page.click('dialog[open] [type=submit]');
const isWatching = (viewer: Person) => until(`${viewer.name} is connected`, () => viewer.do(() => window.sotto?.pc?.connectionState === 'connected'));
const readChat = (person: Person): Promise<string[]> => person.do(() => window.sotto.state.chat.map(({ text }: { text: string }) => text));

async function askToSpeak(viewer: Person, host: Person): Promise<void> {
  await isWatching(viewer);
  await viewer.page.fill('input[name=name]', viewer.name);
  await viewer.page.check('input[name=speak]');
  await press(viewer, 'ask-question');
  await see(host, '[data-action=invite-to-stage]');
}

// Row N17.
test('a viewer comes on stage without the earlier chat or the room’s link, and returns to the audience', options, async () => {
  const ann = await joinMeeting(await openPreview(browser, server, 'Ann'));
  const room = await ann.do(() => window.sotto.state.room);
  await ann.do(() => window.sotto.chat('for the panel only'));
  const url = await copyViewerLink(ann);
  await press(ann, 'questions', 'allow-questions');
  const shown: string[] = [];
  const vic = await browser.person('Vic', url, { viewport: laptop, prepare: (page: Person['page']) => page.on('framenavigated', (frame) => shown.push(frame.url())) });

  const enterPreview = async (): Promise<void> => {
    await press(vic, 'accept-stage');
    await see(vic, '[data-action=leave-stage]');
    await see(ann, '[data-stage=accepted]');
  };

  await askToSpeak(vic, ann);
  await press(ann, 'invite-to-stage');
  await checkScreen(ann, 'stage-confirm');
  await submit(ann);
  await see(ann, '[data-stage=invited]', 'Vic');
  await press(vic, 'decline-stage');
  await miss(ann, '[data-stage]');
  await press(ann, 'invite-to-stage');
  await submit(ann);
  await see(vic, '[data-action=accept-stage]');
  await checkScreen(vic, 'stage-invitation');
  await vic.page.setViewportSize(phone);
  await vic.page.selectOption('header select', 'ja');
  await see(vic, 'h2', 'ステージに招待されました');
  await checkScreen(vic, 'stage-invitation-phone-ja');
  await vic.page.selectOption('header select', 'en');
  await vic.page.setViewportSize(laptop);
  await enterPreview();
  await press(ann, 'withdraw-invitation');
  await see(vic, '[data-returned=expired]');

  await askToSpeak(vic, ann);
  await press(ann, 'invite-to-stage');
  await enterPreview();
  assert.deepEqual(await vic.do(() => [window.sotto.state.own.microphone.on, window.sotto.state.own.camera.on]), [false, false]);
  await vic.page.fill('.preview-card input', 'Vic');
  await checkScreen(vic, 'stage-preview');
  await joinMeeting(vic);
  await sameSecurityCode([ann, vic]);
  await ann.do(() => window.sotto.chat('welcome'));
  await until('Vic reads new chat', async () => (await readChat(vic)).length > 0);
  assert.deepEqual(await readChat(vic), ['welcome']);
  await press(vic, 'people');
  await see(vic, '.person-notes', 'From the audience');
  assert.equal(`${await vic.page.title()} ${await vic.page.content()}`.includes(room), false);
  await checkScreen(vic, 'stage-guest');
  await checkScreen(ann, 'stage-host');

  await vic.page.reload();
  await joinMeeting(vic);
  await sameSecurityCode([ann, vic]);
  const { epoch } = await ann.encryption();
  await press(ann, 'send-back');
  await ann.page.getByText('Vic was sent back to the audience').waitFor();
  assert.equal(await ann.page.getByText(/was removed/).count(), 0);
  await see(vic, '[data-returned=ended]');
  await until('the keys change', async () => (await ann.encryption()).epoch > epoch);

  await askToSpeak(vic, ann);
  await press(ann, 'invite-to-stage');
  await enterPreview();
  await joinMeeting(vic);
  await press(vic, 'leave');
  await see(vic, '[data-returned=left]');
  await miss(ann, '[data-stage]');
  assert.deepEqual([...new Set(shown)], [url]);

  const stranger = await openPreview(browser, server, 'Vic again', { host: ann });
  await press(stranger, 'join');
  await see(stranger, '[data-action=stop-waiting]');
  await press(ann, 'more', 'lobby');
  await checkScreen(ann, 'stage-reopen');
  await submit(ann);
  await until('the stranger joins', () => stranger.do(() => window.sotto.state.screen === 'meeting'));
  assert.deepEqual((await ann.encryption()).alarms, []);
  await Promise.all([ann, vic, stranger].map((person) => person.close()));
});

test('the owner’s second tab comes on stage under the account’s name, and not as a host', options, async () => {
  const ann = await browser.person('Ann Owner', `${server.url}/?lang=en&microphone=off&camera=off`, { viewport: laptop });
  await until('the page loads', () => ann.do(() => Boolean(window.sotto.account)));
  await Object.assign(new Device(), { name: ann.name, email: 'ann@example.org', page: ann.page }).claim(server);
  await press(ann, 'new');
  await joinMeeting(ann);
  const url = await copyViewerLink(ann);
  await press(ann, 'questions', 'allow-questions');
  const page = await ann.page.context().newPage();
  const tab = new Person('Tab', page, () => page.close());
  await page.goto(url);

  for (const round of [1, 2]) { // sending back does not ban the account
    await askToSpeak(tab, ann);
    await press(ann, 'invite-to-stage');
    if (round === 1) await submit(ann);
    await press(tab, 'accept-stage');
    await see(tab, '.join-as', ann.name);
    await joinMeeting(tab);
    assert.equal(await tab.do(() => window.sotto.state.role), 'participant');
    await see(ann, '[data-stage=joined]', ann.name);
    await press(ann, 'send-back');
    await see(tab, '[data-returned=ended]');
  }
  await askToSpeak(tab, ann);
  assert.equal(await copyViewerLink(ann), url, 'the link still takes questions');
  await ann.page.reload();
  await joinMeeting(ann);
  assert.equal(await ann.do(() => window.sotto.state.role), 'host');
  await press(ann, 'questions');
  await see(ann, 'li.question', 'Tab');
  await ann.close();
});

// Row N17.
test('a lock keeps out new viewers through a restart, and not a viewer who returns', options, async () => {
  const ann = await joinMeeting(await openPreview(browser, server, 'Ann'));
  const url = await copyViewerLink(ann);
  await press(ann, 'questions', 'allow-questions');
  const vic = await browser.person('Vic', url, { viewport: laptop });
  await askToSpeak(vic, ann);
  await press(ann, 'more', 'lock');
  await press(ann, 'invite-to-stage');
  await submit(ann);
  await press(vic, 'accept-stage');
  await vic.page.fill('.preview-card input', 'Vic');
  await joinMeeting(vic);
  await press(ann, 'send-back');
  await see(vic, '[data-returned=ended]');
  await isWatching(vic);
  assert.equal(await copyViewerLink(ann), url);
  await showsText(ann, 'It admits no new viewers while the meeting is locked');
  await see(ann, '.person-notes', 'No new viewers while the meeting is locked');
  await checkScreen(ann, 'link-locked');

  server.child.kill('SIGTERM');
  await server.gone;
  await server.start();
  await press(vic, 'again');
  await isWatching(vic);
  const stranger = await browser.person('Stranger', url, { viewport: laptop });
  await showsText(stranger, 'This meeting is locked');
  await Promise.all([ann, vic, stranger].map((person) => person.close()));
});

test('a removal replaces the viewer link unless the host keeps the audience, and closes it without a decision', options, async () => {
  const ann = await joinMeeting(await openPreview(browser, server, 'Ann'));
  const guests: Person[] = [];
  for (const name of ['Ben', 'Cat', 'Dan']) guests.push(await joinMeeting(await openPreview(browser, server, name, { host: ann })));
  const [ben = '', cat = '', dan = ''] = await Promise.all(guests.map((guest) => guest.do((): string => window.sotto.state.me)));
  const url = await copyViewerLink(ann);
  const vic = await browser.person('Vic', url, { viewport: laptop });
  await isWatching(vic);
  const askToRemove = async (id: string): Promise<void> => {
    await ann.page.click(`[data-participant="${id}"] [data-action=person]`);
    await press(ann, 'remove');
  };

  await askToRemove(ben);
  await checkScreen(ann, 'remove-replaces-link');
  await ann.page.check('[name=keep-audience]');
  await see(ann, '.confirm', 'Ben can still watch');
  await checkScreen(ann, 'remove-keeps-audience');
  await press(ann, 'confirm');
  await miss(ann, `[data-participant="${ben}"]`);
  await see(ann, '.person-notes', 'Anyone with the link');

  await ann.do((participant: string) => window.sotto.moderate('remove', participant), cat); // as a tab of release 1.3.0 does
  await see(ann, '[data-strip=closed-link]');
  await checkScreen(ann, 'link-closed');
  const late = await browser.person('Late', url, { viewport: phone });
  await showsText(late, 'This link admits no new viewers');
  await checkScreen(late, 'link-closed-viewer');
  await vic.page.reload();
  await isWatching(vic);
  await press(ann, 'reopen-closed-link');
  await isWatching(late);

  await ann.do(() => void Object.assign(window, { copied: '' }));
  await askToRemove(dan);
  await press(ann, 'confirm');
  await showsText(vic, 'revoked');
  const { pathname, hash } = new URL(await until('the new link is copied', () => ann.do(() => Reflect.get(window, 'copied') as string)));
  assert.notEqual(hash, new URL(url).hash);
  await vic.page.goto(new URL(pathname + hash, url).href);
  await isWatching(vic);
  await Promise.all([ann, vic, late, ...guests].map((person) => person.close()));
});

test('a host whose tab has not copied an unencrypted link is told of its closure, and replaces it', options, async () => {
  const ann = await joinMeeting(await openPreview(browser, server, 'Ann'));
  const guests: Person[] = [];
  for (const name of ['Ben', 'Cat', 'Dan']) guests.push(await joinMeeting(await openPreview(browser, server, name, { host: ann })));
  const [ben = '', cat = '', dan = ''] = await Promise.all(guests.map((guest) => guest.do((): string => window.sotto.state.me)));
  await ann.do(() => window.sotto.setEncryption('off'));
  await press(ann, 'consent-agree');
  const url = await copyViewerLink(ann);
  const vic = await browser.person('Vic', url, { viewport: laptop });
  await isWatching(vic);
  const forgetLink = (): Promise<void> => ann.do(() => {
    for (const key of Object.keys(sessionStorage)) if (key.includes('token.viewerLink.')) sessionStorage.removeItem(key);
    Object.assign(window, { copied: '' });
  });
  const followNewLink = async (): Promise<void> => {
    const { pathname, hash } = new URL(await until('the new link is copied', () => ann.do(() => Reflect.get(window, 'copied') as string)));
    await until('Vic is disconnected', () => vic.do(() => window.sotto.pc?.connectionState !== 'connected'));
    await vic.page.goto('about:blank');
    await vic.page.goto(new URL(pathname + hash, url).href);
    await isWatching(vic);
  };

  await forgetLink();
  await ann.do((participant: string) => window.sotto.moderate('remove', participant), ben); // without a decision
  await see(ann, '.person-notes', 'No new viewers');
  await press(ann, 'reopen-closed-link');
  await miss(ann, '[data-strip=closed-link]');

  await ann.do((participant: string) => window.sotto.moderate('remove', participant), cat);
  await press(ann, 'replace-closed-link');
  await submit(ann);
  await followNewLink();

  await forgetLink();
  await ann.page.click(`[data-participant="${dan}"] [data-action=person]`);
  await ann.page.click(`[data-participant="${dan}"] [data-action=remove]`);
  await see(ann, '.confirm', 'The viewer link is replaced');
  await press(ann, 'confirm');
  await followNewLink();
  await Promise.all([ann, vic, ...guests].map((person) => person.close()));
});
