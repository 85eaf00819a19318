// What the console says before it ends a code, a key or an account, and what it shows afterwards.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { callIdentity } from '../identity/operator.ts';
import { until } from '../lab/index.ts';
import { Device, enableService } from '../messaging/messaging.mjs';
import { call } from '../recording/library.mjs';
import { ConsoleLab, administrator, password } from './console.mjs';
import type { ConsolePage } from './console.mjs';
import { closeDialog, pick, readSecret } from './consolesteps.mjs';

const options = { timeout: 240_000 };
const bob = { name: 'Bob Tanaka', email: 'bob@example.org', password };
const botSite = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).unref();
const botOrigin = (): string => `http://localhost:${(botSite.address() as AddressInfo).port}`;
let lab: ConsoleLab;
let ui: ConsolePage;
let alice: Device;
let botId = '';
let credential = '';

const listUsers = (search: string) => callIdentity<{ users: { id: string }[] }>(lab.server, 'GET', `/v1/users?search=${search}`);
const findUserId = async (search: string): Promise<string> => (await listUsers(search)).users[0]!.id;
const officerFile = (name: string): string => join(lab.server.data, `${name}.officer`);
const createThumbprint = (): string => randomBytes(32).toString('base64url');

async function openClient(name: string): Promise<Device> {
  const device = await Device.open(lab.browser, lab.server, name, '/messages', { viewport: { width: 1280, height: 900 } });
  await device.signIn();
  await until('the sign-in', () => device.account('devices').catch(() => null));
  return device;
}

async function importUsers(csv: string): Promise<void> {
  await ui.page.setInputFiles('[name=file]', { name: 'users.csv', mimeType: 'text/csv', buffer: Buffer.from(csv) });
  await ui.press('submit');
}

before(async () => {
  await once(botSite.listen(0, '127.0.0.1'), 'listening');
  lab = await ConsoleLab.start({ config: `[server]\nembedders = ["${botOrigin()}"]\n[messaging]\ninbound_listen = ":8448"\n` });
  [ui] = await Promise.all([lab.signIn(), lab.addUser(bob.name)]);
  alice = await openClient(administrator.name);
}, options);

after(() => lab?.stop());

test('an import reads the names of roles, and asks before its codes are lost', options, async () => {
  await ui.open('users', 'import');
  await importUsers('email,name,roles\ncarol@example.org,Carol Ito,Compliance officer\ndave@example.org,山田 大輔,メンバー\n');
  await ui.see('tbody tr:has-text("Carol Ito")', 'Compliance officer');
  await ui.press('apply');
  await ui.see('.callout', 'The users were imported');
  await ui.fill({ passwordCodes: false });
  await ui.page.getByRole('link', { name: 'Invitations' }).click();
  await ui.see('[data-dialog=leave]', 'not downloaded the password codes');
  await ui.review('leave');
  await ui.press('stay');
  assert.match(ui.page.url(), /#\/users\/import$/);
  const rows = String((await ui.download('codes')).content).trim().split('\r\n').map((row) => row.split(','));
  await ui.page.getByRole('link', { name: 'Accounts', exact: true }).click();
  await ui.see('tbody tr:has-text("山田 大輔")', 'Never');
  assert.doesNotMatch(await (await ui.row('Bob Tanaka')).innerText(), /Never/);
  await alice.account('resetPassword', 'carol@example.org', rows[1]![1], password);
});

test('a new role ends a password code, and the console offers another', options, async () => {
  await ui.open('users', await findUserId('dave'));
  await ui.press('edit');
  await ui.see('dialog[open]');
  await ui.fill({ 'roles.moderator': true });
  await ui.see('dialog[open] .callout', 'has an unused password code');
  await ui.review('role-ends-code');
  await ui.confirm();
  await ui.see('[data-dialog=new-code]', 'no longer works');
  await ui.confirm();
  await ui.see('dialog[open] .copy code');
  await ui.page.goBack();
  await ui.see('[data-dialog=leave]', 'cannot be shown again');
  await ui.press('stay');
  await alice.account('resetPassword', 'dave@example.org', await readSecret(ui), password);
});

test('a wipe names its user and what stops, and the lists give it as the cause', options, async () => {
  const [laptop, phone] = [await openClient(bob.name), await openClient(bob.name)];
  ({ id: botId } = await laptop.account('callIdentity', 'POST', '/v1/bots', { name: 'Alerts', thumbprint: createThumbprint() }));
  await phone.account('callIdentity', 'POST', '/v1/bots', { name: 'Digest', thumbprint: createThumbprint() });
  await laptop.createGroup('Operations', ['Alice Moreau']);
  await laptop.click('details');
  await laptop.click('add-webhook');
  await laptop.page.fill('#webhook-name', 'Monitoring');
  await laptop.page.keyboard.press('Enter');
  await laptop.see('.webhook-url');
  await phone.page.goto(`${lab.server.url}/account`);
  await phone.see('.device-name');
  const labels = await phone.page.locator('[data-device] .device-name').allTextContents();
  assert.equal(new Set(labels).size, 3);

  const devices: { id: string; current: boolean }[] = await laptop.account('devices');
  const label = await phone.page.textContent(`[data-device=${devices.find(({ current }) => current)!.id}] .device-name`);
  await ui.open('devices');
  await ui.press(ui.action('wipe', await ui.row(label)));
  await ui.see('dialog[open] h2', `“${label}” of Bob Tanaka`);
  await ui.see('dialog[open] .consequences');
  assert.deepEqual(await ui.page.locator('.consequences li').allInnerTexts(), ['Bot key: Alerts', 'Incoming webhook: Monitoring']);
  await ui.review('wipe');
  await ui.confirm();
  await ui.open('bots');
  await ui.see('tbody tr:has-text("Alerts")', 'Device wiped');
  await ui.see('tbody tr:has-text("Digest")', 'Allowed');
  await ui.open('incoming-webhooks');
  await ui.see('tbody tr:has-text("Device wiped")', /Space of .*Alice Moreau/);
  await ui.review('wiped-webhook');
  await Promise.all([laptop.page.close(), phone.page.close()]);
});

test('deleting a user lists what they own, and leads to a transfer that a wrong credential does not begin', options, async () => {
  for (const name of ['olga', 'otto']) writeFileSync(officerFile(name), credential = (await lab.run('kms', 'officers', 'add', name)).trim(), { mode: 0o600 });
  const leaver = await openClient(bob.name);
  await call(leaver.page, 'POST', '/api/v1/schedule', { title: 'Weekly', start: `${new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10)}T09:00`, timeZone: 'UTC', minutes: 30 });
  await leaver.page.close();
  await ui.open('users', await findUserId('bob'));
  await ui.press('delete');
  await ui.see('dialog[open] .callout:has-text("Bob Tanaka owns")', /Scheduled meetings and rooms: 1\s*Bots: 2/);
  await ui.see('dialog[open] .callout', 'Bot key: Digest');
  await ui.review('delete-user');
  await ui.confirm();
  await ui.see('.chips li', 'Bob Tanaka (deleted)');

  await ui.open('bots');
  await ui.see('tbody tr:has-text("Alerts")', 'Bob Tanaka (deleted)');
  for (const [page, search] of [['account-audit', bob.email], ['audit', bob.name]] as const) {
    await ui.open(page);
    await ui.fill({ search });
    await ui.rowGone('users.import');
    await ui.see('tbody tr:has-text("account.delete")', bob.name);
  }
  await ui.open('users', 'transfer');
  await pick(ui, 'from', 'tanaka', 'Bob Tanaka (deleted)');
  await pick(ui, 'to', 'alice', administrator.name);
  await ui.fill({ credential: `ko_${'a'.repeat(credential.length - 3)}` });
  await ui.press('submit');
  await ui.see('[role=alert]', 'not the credential of an officer');
  assert.equal(await ui.page.locator('[role=status] .card').count(), 0);
  await ui.fill({ credential });
  await ui.press('submit');
  await ui.see('[role=status] .card', /Transferred\s*Scheduled meetings and rooms\s*1.*Bots\s*2/s);
});

test('the new key of a transferred bot has a code, which the dialog and connectBot show', options, async () => {
  await alice.page.goto(`${lab.server.url}/apps`);
  await alice.page.check('[name=apps-section][value=owned]');
  await (await alice.see('.apps-card', 'Alerts')).locator('[data-action=app-menu]').click();
  for (const action of ['replaceKey', 'submit']) await alice.click(action);
  const [key, code] = [await alice.page.textContent('[data-value=key]'), await alice.page.textContent('[data-value=code]')];
  await alice.audit();
  await alice.click('done');

  const { page } = await lab.browser.person('Bot', botOrigin(), { tone: 440, hue: 200 });
  const printed = page.waitForEvent('console', (message: { text(): string }) => message.text().includes(`with the code ${code}`));
  const connected = page.evaluate(async (bot: { server: string; id: string; key: string | null }) => {
    const client = await (await import(`${bot.server}/sdk/v1/sotto.js`)).connectBot(bot);
    const [owner] = await client.directory.find('alice');
    await client.send(await client.openDirect(owner.account), { text: 'Back in service' });
  }, { server: lab.server.url, id: botId, key });
  await Promise.race([printed, connected.then(() => assert.fail('the bot has not waited'))]);
  await lab.run('kms', 'sign-ins', 'confirm', botId, code, '--officer-file', officerFile('olga'));
  await connected;
  await alice.page.goto(`${lab.server.url}/messages`);
  await alice.openSpace('Alerts');
  await alice.row('Back in service');

  await ui.open('devices');
  assert.equal(await (await ui.row('Alerts')).locator('[data-action=wipe]').count(), 0);
});

test('a rule keeps the name of a deleted group', options, async () => {
  const { id } = await callIdentity<{ id: string }>(lab.server, 'POST', '/v1/groups', { name: 'Research' });
  await ui.open('messaging-policy');
  await ui.press('add-rule');
  await pick(ui, 'between', 'rese', 'Research');
  await pick(ui, 'and', 'dave', '山田 大輔');
  await ui.confirm();
  await ui.open('groups', id);
  await ui.press('delete');
  await ui.confirm();
  await ui.open('messaging-policy');
  await ui.row('Research (deleted)');
});

test('eDiscovery lists a held message once, and exports what the form shows', options, async () => {
  await enableService(lab.server, 'ediscovery', alice);
  const officer = await lab.signIn({ name: 'Carol Ito', email: 'carol@example.org', password });
  await officer.open('holds');
  await officer.press('place');
  await pick(officer, 'accounts', 'alice', administrator.name);
  await officer.confirm({ name: 'case-1' });
  for (const text of ['The merger closes on Friday', 'Lunch at noon']) await alice.send(text);
  const row = await alice.row('The merger');
  for (const [index, emoji] of ['thumbs up', 'rocket'].entries()) {
    await alice.act('The merger', 'react');
    await alice.page.fill('.emoji-search input', emoji);
    await alice.page.keyboard.press('Enter');
    await row.locator('.msg-reactions > *').nth(index).waitFor();
  }

  await officer.open('ediscovery');
  await officer.see('[name=text]');
  await officer.fill({ text: 'lunch', matter: 'case-1' });
  await officer.press('submit');
  await officer.row('Lunch at noon');
  await officer.fill({ text: 'merger', matter: 'case-2' });
  await officer.see('.callout', 'previous search');
  await officer.press('export');
  await officer.see('dialog[open] .details', /case-2\s*Keywords\s*merger/);
  await officer.review('ediscovery-export');
  const [download] = await Promise.all([officer.page.waitForEvent('download'), officer.confirm()]);
  const script = 'import sys, zipfile; sys.stdout.buffer.write(zipfile.ZipFile(sys.argv[1]).read("export.json"))';
  const { query, records } = JSON.parse(String(execFileSync('python3', ['-c', script, await download.path()]))) as { query: object; records: number };
  assert.deepEqual([download.suggestedFilename(), query], ['case-2.zip', { matter: 'case-2', text: 'merger' }]);
  assert.ok(records > 1, 'the export lacks the preserved states');
  await officer.see('[role=status]', '1 found');
  assert.equal(await officer.page.locator('tbody tr').count(), 1);
});

test('an integration that was approved twice has one row, and revoking ends both', options, async () => {
  const { id } = await alice.account('callIdentity', 'POST', '/v1/integrations', { name: 'Tracker' });
  for (const thumbprint of [createThumbprint(), createThumbprint()]) await alice.account('callIdentity', 'POST', '/v1/approvals', { integration: id, thumbprint });
  await ui.open('bots', 'integrations');
  await ui.press('users');
  await ui.see('dialog[open] tbody tr');
  assert.equal(await ui.page.locator('dialog[open] tbody tr').count(), 1);
  await closeDialog(ui);
  await alice.page.goto(`${lab.server.url}/account`);
  await alice.see('.applications > li', 'Tracker');
  await alice.page.locator('.applications [data-action=revoke]').click(); // fails if there are two
  await until('both are revoked', async () => (await alice.account('callIdentity', 'GET', '/v1/approvals')).approvals.length === 0);
});

test('an import shows its new plan if an account has changed since the check', options, async () => {
  await ui.open('users', 'import');
  await ui.fill({ passwordCodes: false });
  await importUsers('email,name,state\nerin@example.org,Erin,active\n');
  await ui.press('apply');
  await ui.see('.callout', 'The users were imported');
  await importUsers('email,name,state\nerin@example.org,Erin Mori,active\n');
  await ui.see('.callout', 'The file is valid');
  await lab.run('ctl', 'users', 'disable', 'erin@example.org');
  await ui.press('apply');
  await ui.see('.callout', 'have changed since the check');
  assert.partialDeepStrictEqual(await listUsers('erin'), { users: [{ name: 'Erin', state: 'disabled' }] });
  await ui.press('apply');
  await ui.see('.callout', 'The users were imported');
  assert.partialDeepStrictEqual(await listUsers('erin'), { users: [{ name: 'Erin Mori', state: 'active' }] });
});
