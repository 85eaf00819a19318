// Finding a meeting in the console, while it runs and afterward.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { joinMeeting } from '../core/meetings/meetingui.mjs';
import { until } from '../lab/index.ts';
import { Device } from '../messaging/messaging.mjs';
import { ConsoleLab, password } from './console.mjs';
import type { ConsolePage } from './console.mjs';

const options = { timeout: 180_000 };
const query = '?microphone=off&camera=off&lang=en';
let lab: ConsoleLab;
let ui: ConsolePage;
let room: string;
let bob: Device;

async function signIn({ name, email }: { name: string; email: string }): Promise<Device> {
  const device = await Device.open(lab.browser, lab.server, name);
  await device.account('signIn', email, password);
  return device;
}

before(async () => {
  lab = await ConsoleLab.start({ config: '[recording]\nenabled = true\n', devices: 1 });
  ui = await lab.signIn();
  bob = await signIn(await lab.addUser('Bob Tanaka'));
  await bob.click('schedule');
  await bob.page.fill('#plan-title', 'Quarterly budget');
  await bob.click('plan');
  room = (await (await bob.see('.plans li')).getAttribute('data-room'))!;
  await bob.page.goto(`${lab.server.url}/m/${room}${query}`);
  await bob.click('join');
  await bob.see('.meeting');

  const other = await lab.server.call<{ room: string }>('POST', '/admin/v1/conferences?encryption=off');
  await joinMeeting(await lab.browser.person('Gus', `${lab.server.url}/m/${other.room}${query}&name=Gus`, {}));
  await lab.server.call('PUT', `/admin/v1/conferences/${other.room}/recording`);
}, options);

after(() => lab?.stop());

test('a live meeting is found by its link, its title or an address', options, async () => {
  await ui.open('meetings');
  await ui.see('tbody tr', /Recording.*Gus \(guest\)/);
  assert.doesNotMatch(await (await ui.row('Quarterly budget')).innerText(), /guest|Recording/);
  await ui.review('meetings-titles');
  for (const search of [`${lab.server.url}/m/${room}#e2ee=required`, 'quarterly', 'bob@example.org']) {
    await ui.fill({ search });
    await ui.rowGone('Gus');
    await ui.row('Quarterly budget');
    await ui.fill({ search: '' });
    await ui.row('Gus');
  }
});

test('a list keeps its search and filters on the way back from a row', options, async () => {
  const readField = (name: string) => ui.page.inputValue(`main [name=${name}]`);
  await until('the history has both meetings', async () => (await lab.server.get<{ meetings: unknown[] }>('/admin/v1/history')).meetings.length === 2);
  await ui.open('history');
  await ui.row('Gus');
  await ui.fill({ search: 'quarterly', from: '2020-01-01' });
  await ui.rowGone('Gus');
  for (const goBack of [() => ui.page.goBack(), () => ui.page.click('main a[href="#/history"]')]) {
    await (await ui.row('Quarterly budget')).getByRole('link').click();
    await ui.row('Bob Tanaka');
    await goBack();
    await ui.row('Quarterly budget');
    assert.deepEqual([await readField('search'), await readField('from')], ['quarterly', '2020-01-01']);
  }
  await ui.open('meetings');
  await ui.page.goBack();
  await ui.see('main[data-page=history] tbody tr');
  assert.equal(await readField('search'), 'quarterly');
  await ui.open('meetings');
  await ui.navigate('history');
  assert.equal(await readField('search'), '');
});

test('a refused attempt to create a meeting has its actor', options, async () => {
  const carol = await lab.addUser('Carol Diaz');
  await lab.server.ctl('policy', 'set', '--meetings', 'moderators');
  const device = await signIn(carol);
  await device.page.evaluate(() => window.sotto.schedule('Not allowed', Date.now() + 3_600_000, 30));
  const { users } = await lab.identity('GET', '/v1/users?search=carol') as { users: { id: string }[] };
  const readRefusals = async () => (await lab.server.get<{ activity: { actor?: string; reason?: string }[] }>('/admin/v1/activity?kind=security')).activity;
  const refusal = await until('the refusal is logged', async () => (await readRefusals()).find(({ reason }) => reason?.includes('/api/v1/schedule')));
  assert.equal(refusal.actor, users[0]?.id);
});
