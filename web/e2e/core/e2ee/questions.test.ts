// An audience's questions with real browsers: who reads them as hosts reload, come and go.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chromium, sameSecurityCode, Server, until } from '../../lab/index.ts';
import type { ChromiumBrowser, Person } from '../../lab/index.ts';
import { checkScreen, joinMeeting, laptop, openPreview, phone, press } from '../meetings/meetingui.mjs';
import { copyViewerLink } from './viewers.mjs';

const server = new Server();
const options = { timeout: 180_000 };
const markup = '<img src=x> Will the <b>canteen</b> reopen?';
let browser: ChromiumBrowser;

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
}, options);

after(async () => {
  await browser?.close();
  await server.stop();
});

const see = ({ page }: Person, selector: string, hasText: string | RegExp) => page.locator(selector, { hasText }).first().waitFor();
const miss = ({ page }: Person, selector: string) => page.locator(selector).first().waitFor({ state: 'detached' });
const enter = async (name: string, more: object = {}): Promise<Person> => joinMeeting(await openPreview(browser, server, name, more));
const findId = (person: Person): Promise<string> => person.do(() => window.sotto.state.me);

async function ask(viewer: Person, text: string): Promise<void> {
  await viewer.page.fill('textarea[name=question]', text);
  await press(viewer, 'ask-question');
}

const hasStoredKeys = (person: Person): Promise<boolean> => person.do(() => new Promise<boolean>((resolve) => {
  const opening = indexedDB.open('sotto');
  opening.onsuccess = () => {
    const count = opening.result.transaction('account').objectStore('account').count('encrypted questionKeys');
    count.onsuccess = () => resolve(count.result > 0);
  };
}));

async function checkOnPhoneInJapanese(person: Person, name: string): Promise<void> {
  await checkScreen(person, name);
  await person.page.setViewportSize(phone);
  await person.do(() => window.sotto.language('ja'));
  await see(person, 'h2', '質問');
  await checkScreen(person, `${name}-phone-ja`);
  await person.page.setViewportSize(laptop);
  await person.do(() => window.sotto.language('en'));
}

// Row N17.
test('only hosts read a question until they publish it, through a reload, a late co-host and a demotion', options, async () => {
  const traffic: string[] = [];
  const prepare = (page: Person['page']): void => {
    page.on('request', (request) => traffic.push(request.postData() ?? ''));
    page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => traffic.push(String(payload))));
  };
  const ann = await enter('Ann', { prepare });
  const ben = await enter('Ben', { host: ann });
  await sameSecurityCode([ann, ben]);
  const url = await copyViewerLink(ann);
  const vic = await browser.person('Vic', url, { viewport: laptop, prepare });
  await until('Vic is connected', () => vic.do(() => window.sotto.pc?.connectionState === 'connected'));
  assert.equal(await vic.page.locator('[data-panel=questions]').count(), 0, 'questions are off at first');

  await press(ann, 'questions', 'allow-questions', 'questions');
  await see(vic, '[data-panel=questions]', 'Encrypted for the hosts: Ann.');
  for (const [field, maxChars] of [['textarea[name=question]', 500], ['input[name=name]', 64]] as const) {
    await vic.page.fill(field, '😀'.repeat(maxChars + 1));
    await until(`${field} has ${maxChars} code points`, async () => await vic.page.inputValue(field) === '😀'.repeat(maxChars));
  }
  await vic.page.fill('input[name=name]', '<i>Vic</i>');
  await vic.page.check('input[name=speak]');
  await ask(vic, markup);
  await see(vic, '[role=status]', 'Sent to the hosts.');
  await ask(vic, 'And the gym?');
  await see(vic, '[role=alert]', 'one question every 10 seconds');
  await see(ann, '.question-count', '1');
  await press(ann, 'questions');
  await see(ann, 'li.question', `${markup}<i>Vic</i>UnverifiedAsks to speak`);
  await miss(ann, '.question-count');
  await checkOnPhoneInJapanese(ann, 'questions-host');
  assert.equal(await ben.page.locator('[data-action=questions]').count(), 0);

  await press(ann, 'publish-question');
  await see(vic, 'li.question', `${markup}<i>Vic</i>Unverified`);
  await checkOnPhoneInJapanese(vic, 'questions-viewer');
  await press(ben, 'questions');
  await see(ben, 'li.question', `${markup}<i>Vic</i>Unverified`);
  await checkScreen(ben, 'questions-participant');
  await press(ann, 'withdraw-question');
  await Promise.all([miss(vic, 'li.question'), miss(ben, 'li.question')]);

  await ann.page.reload();
  await joinMeeting(ann);
  await press(ann, 'questions');
  await see(ann, 'li.question', markup);
  assert.equal(await copyViewerLink(ann), url);

  // The roster alone says who Ben is, so Ann has to confirm his leaf.
  const benId = await findId(ben);
  await ann.do((participant) => window.sotto.moderate('make-host', participant), benId);
  await see(ben, '.questions', 'ask Ann to open');
  await press(ann, 'review-question-hosts');
  await see(ann, '.question-applicant', 'Ben');
  await checkScreen(ann, 'questions-applicant');
  assert.equal(await ben.page.locator('li.question').count(), 0);
  await press(ann, 'share-questions');
  await see(ben, 'li.question', markup);
  await see(vic, '[data-panel=questions]', 'Ann, Ben');
  assert.equal(await copyViewerLink(ben), url);

  await ann.do((participant) => window.sotto.moderate('make-participant', participant), benId);
  await see(ann, '.strip', 'Ben is no longer a host');
  await checkScreen(ann, 'questions-former');
  await see(vic, '[data-panel=questions]', 'Encrypted for the hosts: Ann.');
  await until('Ben has erased his keys', async () => !await hasStoredKeys(ben));

  await ann.page.reload();
  await joinMeeting(ann);
  await see(ann, '.strip', 'Ben is no longer a host');

  // The last host confirms the successor's leaf, and stays while the successor's browser does not answer.
  await press(ann, 'leave');
  await see(ann, '[data-dialog=leave]', 'No other host can read');
  assert.equal(await ann.page.inputValue('#leave-successor'), '');
  await ann.page.selectOption('#leave-successor', benId);
  await see(ann, '.question-applicant', /Ben.*will be able to read/);
  await ben.do(() => new Promise<void>((held) => void navigator.locks.request('sotto.questionKeys', () => new Promise((release) => {
    addEventListener('release', release);
    held();
  }))));
  await press(ann, 'leave-confirm');
  await see(ann, '[data-action=leave-anyway]', 'Leave anyway');
  await checkScreen(ann, 'questions-handover');
  await ben.do(() => dispatchEvent(new Event('release')));
  await see(vic, '[data-panel=questions]', 'Encrypted for the hosts: Ben.');
  await press(ben, 'questions');
  await see(ben, 'li.question', markup);
  await press(ben, 'dismiss-question');
  await miss(ben, 'li.question');

  // A link that names another signing key accepts no host.
  await vic.page.goto(url.replace(/host=.*/, `host=${'A'.repeat(22)}`));
  await see(vic, '[data-panel=questions]', 'No host can read questions');

  await ben.do(() => window.sotto.panel('people'));
  await press(ben, 'revoke-viewer-link', 'confirm-revoke');
  await until('the keys have ended with the link', async () => !await hasStoredKeys(ben));
  assert.equal(await server.metric('sotto_signaling_questions_total'), 1);
  assert.ok(traffic.some((text) => text.includes('"ask"')) && !/canteen|gym/.test(traffic.join()), 'no question reaches the server in plaintext');
  await Promise.all([ann.close(), ben.close(), vic.close()]);
});
