// The controls of messaging and of the account do what they say, and say what they destroy.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { chromium, Server, until } from '../lab/index.ts';
import type { ChromiumBrowser } from '../lab/index.ts';
import { answerCall, hangUp, outOfCall, startCall } from './calls.mjs';
import { Device, password } from './messaging.mjs';
import { callApi, inspectScreen, openDevice, readSpaceId } from './spaces.mjs';

const server = new Server();
const options = { timeout: 120_000 };
let browser: ChromiumBrowser;
let alice: Device;
let bob: Device;
const bobEmail = 'bob@example.org';

const findMember = (device: Device, name: string) => device.page.locator('.msg-members li', { has: device.page.locator('.msg-tagged', { hasText: name }) });
const findBadge = (device: Device) => device.page.locator('a[href="/messages"] .shell-badge');

async function actOnMember(device: Device, name: string, action: string): Promise<void> {
  await device.click('member-menu', findMember(device, name));
  await device.click(action);
}

async function expectModerators(device: Device, ...names: string[]): Promise<void> {
  await until(`the moderators are ${names.join()}`, async () => {
    assert.deepEqual(await device.page.locator('.msg-members .msg-tagged:has-text("Moderator") > :first-child').allTextContents(), names);
    return true;
  });
}

async function changePassword(device: Device, current: string, next: string): Promise<void> {
  await device.page.fill('#password', current);
  await device.page.fill('#new-password', next);
  await device.page.keyboard.press('Enter');
}

before(async () => {
  [browser] = await Promise.all([chromium({ devices: 1 }), server.start()]);
  alice = await openDevice(browser, server, 'Alice Moreau');
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice });
  await writeFile(`${server.data}/staff.csv`, 'email,name,groups\ncarol@example.org,Carol Diaz,Research\ndave@example.org,Dave Kim,Trading\n');
  await server.ctl('users', 'import', `${server.data}/staff.csv`);
}, options);

after(() => Promise.all([browser?.close(), server.stop()]));

test('a typed address is added, or the form stays open and says why', options, async () => {
  await alice.click('new-group');
  await alice.page.fill('#msg-title', '   ');
  await alice.page.fill('#msg-people', 'nobody@example.org');
  await alice.click('confirm');
  await alice.see('dialog [role=alert]', 'Nobody with the address nobody@example.org');
  await inspectScreen(alice, 'typed-address');
  await alice.page.fill('#msg-people', bobEmail);
  await alice.click('confirm');
  await alice.see('dialog [role=alert]', 'Enter a title.');
  await alice.page.fill('#msg-title', 'Quarterly planning and review');
  await alice.click('confirm');
  await alice.see('.msg-who', '2 members');

  await alice.click('details');
  await alice.page.fill('#msg-rename', '  ');
  await alice.click('rename');
  await alice.see('.msg-details [role=alert]', 'Enter a title.');
  await alice.click('close-panel');

  await bob.page.goto(server.url);
  await bob.click('schedule');
  await bob.page.fill('#plan-title', 'Kickoff');
  await bob.page.fill('#plan-invitees', 'alice@example.org');
  await bob.click('plan');
  await alice.see('.notice', 'You are invited to “Kickoff”');
  await bob.page.goto(`${server.url}/messages`);
});

test('a mention of a non-member gets a hint, and a new name follows', options, async () => {
  await alice.send('Ask @Carol Diaz');
  await alice.see('.notice', 'Carol Diaz was not notified');
  await bob.openSpace('Quarterly planning');
  await bob.send('Hello');
  await alice.see('.msg-head', 'Bob Ito');
  await bob.account('rename', 'Robert Ito');
  await alice.see('.msg-head', 'Robert Ito');
  await alice.send('@Robert Ito! Welcome.');
  await bob.see('.msg-row.mentioned', 'Welcome');
});

test('contact rules apply to people who have never signed in, and a notice is not unread', options, async () => {
  await until('Bob has read everything', async () => (await callApi(bob, 'GET', `/spaces/${readSpaceId(bob)}`)).unread.threads.length === 0);
  await bob.page.goto(`${server.url}/messages`);
  await server.ctl('messaging', 'rules', 'add', 'deny', 'group:Research', 'group:Trading');
  await alice.click('details');
  await alice.click('add-members');
  await alice.page.fill('#msg-people', 'carol@example.org');
  await alice.click('confirm');
  await alice.see('.msg-who', '3 members');
  await alice.click('add-members');
  await alice.page.fill('#msg-people', 'carol@example.org');
  await alice.click('confirm');
  await alice.see('dialog [role=alert]', 'Already in this space: Carol Diaz');
  await alice.page.fill('#msg-people', 'dave@example.org');
  await alice.click('confirm');
  await alice.see('dialog [role=alert]', 'between Dave Kim and Carol Diaz');
  await alice.click('cancel');
  await bob.page.reload();
  await bob.see('.msg-space', 'Quarterly planning');
  assert.equal(await findBadge(bob).count(), 0);
});

test('a moderator gives up and takes back the role, and the last one has a successor', options, async () => {
  await actOnMember(alice, 'Alice Moreau', 'demote');
  await alice.click('confirm');
  await alice.see('dialog [role=alert]', 'Make another member a moderator first');
  await alice.click('cancel');
  await actOnMember(alice, 'Carol Diaz', 'promote');
  await expectModerators(alice, 'Alice Moreau', 'Carol Diaz');
  await actOnMember(alice, 'Carol Diaz', 'demote');
  await expectModerators(alice, 'Alice Moreau');
  await alice.composer().fill('Unfinished');
  await alice.click('leave-space');
  await alice.see('dialog', /another member takes over the role\. Your drafts in this space are erased/);
  await alice.click('confirm');
  await bob.openSpace('Quarterly planning');
  await bob.click('details');
  await expectModerators(bob, 'Robert Ito');
  await actOnMember(bob, 'Carol Diaz', 'remove');
  await bob.click('confirm');
  await bob.see('.msg-who', '1 member');
  await bob.click('leave-space');
  await bob.see('dialog', 'You are the last member');
  await bob.click('cancel');
  await bob.click('close-panel');
});

test('a small phone shows the title', options, async () => {
  await bob.page.setViewportSize({ width: 320, height: 568 });
  await bob.page.locator('.msg-main [data-action=favorite]').waitFor({ state: 'detached' });
  await inspectScreen(bob, 'small-phone');
  assert.ok(await bob.page.locator('.msg-who h2').evaluate((title) => title.clientWidth) > 110);
  await bob.page.setViewportSize({ width: 1280, height: 800 });
});

test('a call keeps its card while it runs, and its history afterwards', options, async () => {
  await alice.click('new-direct');
  await alice.pickPerson(bobEmail, 'Robert Ito');
  await alice.see('.msg-who h2', 'Robert Ito');
  const space = readSpaceId(alice);
  await startCall(alice);
  await answerCall(bob);
  assert.equal((await callApi(alice, 'DELETE', `/spaces/${space}/messages/1`)).cause, 'call-active');
  await hangUp(alice);
  await outOfCall(bob);
  await findBadge(bob).waitFor({ state: 'detached' });

  await startCall(alice);
  await hangUp(alice);
  await alice.act('No answer', 'message-menu', 'delete');
  await alice.see('dialog', 'The call stays in everyone’s Calls.');
  await alice.click('confirm');
  await alice.see('.msg-row', 'This message was deleted.');
  await bob.page.goto(`${server.url}/calls`);
  await bob.see('.calls li[data-call=missed]', 'Alice Moreau');
});

test('a hidden conversation is not in the badge', options, async () => {
  await alice.send('Lunch?');
  await findBadge(bob).waitFor();
  await callApi(bob, 'PUT', `/spaces/${readSpaceId(alice)}/settings/hidden`);
  await findBadge(bob).waitFor({ state: 'detached' });
});

test('the sender learns that a rule has removed a message', options, async (t) => {
  const provider = createServer(async (request, response) => {
    response.end(JSON.stringify((await text(request)).includes('vexmoor') ? { action: 'delete', rule: 'code-name' } : { action: 'allow' }));
  }).listen(0, '127.0.0.1');
  t.after(() => provider.close().closeAllConnections());
  await once(provider, 'listening');
  await server.run('content', 'dlp', 'set', 'acme', `http://127.0.0.1:${(provider.address() as AddressInfo).port}/check`, '--may-delete', '--history'); // its feed may start after the message
  for (const officer of ['olga', 'otto']) {
    await writeFile(`${server.data}/${officer}`, await server.run('kms', 'officers', 'add', officer), { mode: 0o600 });
    await server.run('content', 'enable', 'dlp', '--officer-file', `${server.data}/${officer}`);
  }
  await alice.send('The vexmoor formula');
  await alice.see('.notice', 'removed by a data protection rule');
  await alice.see('.msg-row', 'removed by a data protection rule');
  await bob.page.goto(alice.page.url());
  await bob.page.locator('.msg-row', { hasText: 'This message was deleted.' }).nth(1).waitFor();
});

test('a password change names the other devices, and clears them at once', options, async (t) => {
  const tablet = await Device.open(browser, server, 'Bob Ito', '/sign-in?to=/messages');
  await tablet.signIn();
  await tablet.see('.msg-space', 'Quarterly planning');
  await bob.page.goto(`${server.url}/account`);
  await changePassword(bob, password, password);
  await bob.click('confirm');
  await bob.see('[role=alert]', 'The new password is the same as the current one.');
  await bob.click('sign-out-device');
  await bob.see('.devices .confirm', 'The drafts and unsent messages on it are erased.');
  await bob.page.locator('.devices').scrollIntoViewIfNeeded();
  await inspectScreen(bob, 'sign-out-device');
  await changePassword(bob, password, 'eight loud geese at noon');
  await bob.see('dialog', 'erases the drafts and unsent messages on them');
  await bob.click('confirm');
  await bob.see('.notice', 'Password changed');
  const changedAt = Date.now();
  await tablet.page.locator('.msg-space').first().waitFor({ state: 'detached', timeout: 5000 }); // an idle socket authenticates again after 30 s
  t.diagnostic(`cleared after ${Date.now() - changedAt} ms`);
});

test('signing out from the menu asks about drafts, and an invitation says who is signed in', options, async () => {
  await alice.composer().fill('Not yet sent');
  await alice.click('account-menu');
  await alice.click('menu-sign-out');
  await alice.see('dialog', 'A draft on this device has not been sent');
  await alice.click('cancel');

  await alice.page.goto(server.url + await alice.account('invite', 'erin@example.org'));
  await alice.see('.card', /signed in as alice@example.org.*erin@example.org/);
  await inspectScreen(alice, 'invited');
  await alice.click('accept-invitation');
  await alice.click('confirm');
  await alice.page.fill('#name', 'Erin Roy');
  assert.equal(await alice.page.inputValue('#email'), 'erin@example.org');
  await alice.page.fill('#password', password);
  await alice.page.keyboard.press('Enter');
  await alice.see('[data-action=account-menu]', 'Erin Roy');
  assert.equal(await alice.page.locator('[data-action=accept-invitation]').count(), 0);
});
