// Every form of the console that edits a document, while someone else changes that document.
// src/pages/console/forms.test.ts fails if a form is missing here.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { readTotpKey, totp } from '../identity/totp.mjs';
import { until } from '../lab/index.ts';
import { ConsoleLab } from './console.mjs';
import type { ConsolePage } from './console.mjs';

type Json = Record<string, unknown>;

interface Case {
  readonly form: string;
  /** The page and its parameters. */
  readonly page: readonly [string, ...string[]];
  /** The button that opens the dialog, and the text of its row. */
  readonly button?: readonly [action: string, row?: string];
  readonly path: string;
  /** Where the document is read, if not at `path`. */
  readonly source?: string;
  /** The user's input. */
  readonly input: Json;
  /** The body of the other change. */
  readonly other: (document: Json) => Json;
  readonly method?: 'PATCH';
  /** What the form says about the other change. */
  readonly shown: RegExp;
  /** Saving asks for a confirmation with this text. */
  readonly warning?: RegExp;
  /** A part of the document after the second attempt to save. */
  readonly result: Json;
}

const options = { timeout: 120_000 };
const config = 'identity.domain = "example.org"\nkms.domain = "example.org"\nsip.enabled = true\n';
const policyPath = '/v1/policies/example.org';
const retentionPath = '/admin/v1/messaging/settings/retention';
const contactsPath = '/admin/v1/messaging/settings/contacts';
const client = { name: 'Tracker', scopes: ['profile'], redirectUris: [] };
const mail = { server: { address: 'localhost:587', security: 'starttls' }, from: 'sotto@example.org', linkUrl: 'https://localhost:8443', language: 'en' };
const rule = { action: 'deny', between: ['organization:a.example'], and: ['*'] };
/** The IDs that replace {name} in a case. */
const ids: Record<string, string> = {};
let lab: ConsoleLab;
let ui: ConsolePage;

const expand = (text: string): string => text.replace(/\{(\w+)\}/, (_, name: string) => ids[name] ?? name);
const call = async (method: string, path: string, body?: Json): Promise<Json> => await lab[path.startsWith('/v1/') ? 'identity' : 'admin'](method, expand(path), body) as Json;
const change = (members: Json) => (document: Json): Json => ({ ...document, ...members });
const changeBehindPage = async (path: string, members: Json): Promise<Json> => call('PUT', path, { ...await call('GET', path), ...members });

const switchFeatures = (page: Case['page'], path: string): Case => ({
  form: 'features', page, path, input: { captions: 'off' }, other: () => ({ switches: { bots: false } }), shown: /Bots.*→ Off/, result: { switches: { bots: false, captions: false } },
});

const cases: readonly Case[] = [
  {
    form: 'policy', page: ['policies'], path: policyPath, input: { guests: false },
    other: change({ signUp: 'open' }), shown: /→ Open to any visitor/, result: { signUp: 'open', guests: false },
  },
  {
    form: 'policy', page: ['policies', 'devices'], path: policyPath, input: { inactiveDays: 90 },
    other: change({ idleSeconds: 3601 }), shown: /0 → 60\.02/, result: { idleSeconds: 3601, inactiveDays: 90 },
  },
  {
    form: 'organization', page: ['policies'], path: '/v1/organisations/example.org', input: { name: 'Example' },
    other: ({ name }) => ({ name, mailDomains: ['example.org', 'example.net'] }), shown: /example.org → example.net, example.org/,
    result: { name: 'Example', mailDomains: ['example.net', 'example.org'] },
  },
  {
    form: 'branding', page: ['branding'], path: '/v1/organisations/example.org', input: { name: 'Ours' },
    other: ({ mailDomains }) => ({ name: 'Theirs', mailDomains }), shown: /→ Theirs \(saving again replaces this with your value\)/, result: { name: 'Ours', mailDomains: ['example.net', 'example.org'] },
  },
  switchFeatures(['policies', 'features'], '/v1/features'),
  switchFeatures(['users', '{user}'], '/v1/users/{user}/features'),
  switchFeatures(['groups', '{group}'], '/v1/groups/{group}/features'),
  {
    form: 'feature-limit', page: ['policies', 'features'], button: ['limit', 'Recording'], path: '/v1/feature-limits/recording', source: '/v1/feature-limits', input: { users: 5 },
    other: () => ({ users: 7 }), shown: /→ 7/, result: { limits: { recording: { users: 5 } } },
  },
  {
    form: 'user', page: ['users', '{user}'], button: ['edit'], path: '/v1/users/{user}', input: { 'roles.moderator': true },
    other: () => ({ roles: ['member'] }), shown: /Roles: .*Support.* → Member/, result: { roles: ['member', 'moderator'] },
  },
  {
    form: 'mail', page: ['mail'], path: '/v1/mail', input: { from: 'noreply@example.org' },
    other: () => ({ ...mail, language: 'ja' }), shown: /English → 日本語/, result: { settings: { from: 'noreply@example.org', language: 'ja' } },
  },
  {
    form: 'provider', page: ['providers', '{provider}'], path: '/v1/providers/{provider}', input: { name: 'Ours' },
    other: ({ settings }) => ({ ...settings as Json, createAccounts: true }), shown: /Off → On/, result: { settings: { name: 'Ours', createAccounts: true } },
  },
  {
    form: 'directory', page: ['directories', '{directory}'], path: '/v1/directories/{directory}', input: { name: 'Ours' },
    other: ({ name, type }) => ({ name, type, paused: true }), shown: /Off → On/, result: { name: 'Ours', paused: true },
  },
  {
    form: 'oauth-client', page: ['oauth', '{client}'], button: ['edit'], path: '/v1/oauth/clients/{client}', input: { 'scopes.meetings': true },
    other: () => ({ ...client, scopes: ['directory'] }), shown: /→/, result: { scopes: ['directory', 'meetings'] },
  },
  {
    form: 'app', page: ['bots', 'catalog'], button: ['edit', 'Tracker'], path: '/v1/apps/{client}', input: { description: 'Ours' },
    other: () => ({ name: 'Theirs' }), shown: /Name: Tracker → Theirs/, result: { name: 'Theirs', description: 'Ours' },
  },
  {
    form: 'bot-policy', page: ['bots', 'policy'], path: '/v1/bot-policy', input: { allowNew: true },
    other: change({ allowNew: false }), shown: /On → Off/, result: { allowNew: false },
  },
  {
    form: 'retention', page: ['retention'], path: retentionPath, input: { days: 30 },
    other: change({ days: 3650 }), shown: /20 → 3650/, warning: /older than 30 days/, result: { days: 30 },
  },
  {
    form: 'space-retention', page: ['retention'], path: '/admin/v1/messaging/settings/space-retention', input: { longer: true, maxDays: 400 },
    other: change({ minDays: 7 }), shown: /→ 7/, warning: /./, result: { minDays: 7, maxDays: 400 },
  },
  {
    form: 'external-contacts', page: ['messaging-policy'], path: contactsPath, input: { mode: 'listed', domains: 'b.example' },
    other: change({ external: ['c.example'] }), shown: /→ c.example/, result: { external: ['b.example'], rules: [rule] },
  },
  {
    form: 'contact-rule', page: ['messaging-policy'], button: ['edit', 'a.example'], path: contactsPath, input: { action: 'allow' },
    other: change({ rules: [{ ...rule, and: ['organization:d.example'] }] }), shown: /Everyone → .*d.example/, result: { rules: [{ action: 'allow', and: ['organization:d.example'] }] },
  },
  {
    form: 'file-rule', page: ['messaging-policy', 'files'], path: '/admin/v1/messaging/settings/uploads', input: { networks: '192.0.2.0/24' },
    other: change({ clients: ['browser'] }), shown: /→ .*rowser/, result: { clients: ['browser'], networks: ['192.0.2.0/24'] },
  },
  {
    form: 'whiteboards', page: ['messaging-policy', 'whiteboards'], path: '/admin/v1/messaging/settings/whiteboards', input: { uninspected: false },
    other: change({ uninspected: true }), shown: /Off → On/, result: { uninspected: true },
  },
  {
    form: 'sip-trunk', page: ['sip'], button: ['edit', 'carrier'], path: '/admin/v1/sip/trunks/carrier', input: { maxCalls: 4 },
    other: change({ disabled: true }), shown: /Off → On/, result: { maxCalls: 4, disabled: true },
  },
  {
    form: 'sip-route', page: ['sip', 'routes'], button: ['edit', 'main'], path: '/admin/v1/sip/routes/main', input: { label: 'Tokyo' },
    other: change({ unlisted: true }), shown: /Off → On/, result: { label: 'Tokyo', unlisted: true },
  },
  {
    form: 'sip-policy', page: ['sip', 'policy'], path: '/admin/v1/sip/policy', input: { dailyCalls: 9 },
    other: change({ denyPrefixes: ['+1900'] }), shown: /\(empty\) → \+1900/, result: { dailyCalls: 9, denyPrefixes: ['+1900'] },
  },
  {
    form: 'sip-application', page: ['sip', 'applications'], button: ['edit', 'clinic'], path: '/admin/v1/sip/applications/clinic', input: { dailyCalls: 9 },
    other: change({ maxConcurrent: 3 }), shown: /2 → 3/, result: { dailyCalls: 9, maxConcurrent: 3 },
  },
  {
    form: 'sip-account', page: ['sip-accounts'], button: ['edit', 'desk'], path: '/admin/v1/sip/accounts/desk', input: { displayName: 'Desk' },
    other: change({ disabled: true }), shown: /Off → On/, result: { displayName: 'Desk', disabled: true },
  },
  {
    form: 'sip-access', page: ['sip-accounts', 'access'], path: '/admin/v1/sip/access', input: { blockMinutes: 6 },
    other: change({ accountFailures: 3 }), shown: /10 → 3/, result: { blockMinutes: 6, accountFailures: 3 },
  },
  {
    form: 'sip-extension', page: ['sip-extensions'], button: ['edit', '2001'], path: '/admin/v1/sip/extensions/2001', input: { displayName: 'Ours' },
    other: change({ number: '+442079460123' }), shown: /→ \+442079460123/, result: { displayName: 'Ours', number: '+442079460123' },
  },
  {
    form: 'sip-calling', page: ['sip-extensions', 'rules'], path: '/admin/v1/sip/calling', input: { ringSeconds: 20 },
    other: change({ outsidePrefix: '9' }), shown: /→ 9/, result: { ringSeconds: 20, outsidePrefix: '9' },
  },
  {
    form: 'settings', page: ['quality-data'], path: '/admin/v1/settings', method: 'PATCH', input: { 'history.keep_days': 100 },
    other: () => ({ values: { 'history.keep_days': 200 } }), shown: /→ 200/, warning: /older than 100 days/, result: { settings: [{ key: 'history.keep_days', value: 100 }] },
  },
  {
    form: 'second-factor-policy', page: ['second-factors'], path: '/v1/second-factor-policy', input: { required: 'administrators' },
    other: change({ required: 'everyone' }), shown: /→ All users/, result: { required: 'administrators' },
  },
  { // last, because the lock asks for a PIN
    form: 'device-policy', page: ['device-policy'], path: '/v1/device-policy', input: { lockSeconds: '14400' },
    other: change({ lockSeconds: 3600 }), shown: /→ After 60 minutes/, result: { lockSeconds: 14_400 },
  },
];

before(async () => {
  lab = await ConsoleLab.start({ config });
  await until('the gateway is ready', async () => (await lab.server.text('/readyz')).includes('sip: ready'));
  await lab.addUser('Aiko Sato', ['support']);
  const create = async (path: string, body: Json): Promise<string> => String((await call('POST', path, body))['id']);
  Object.assign(ids, {
    user: ((await call('GET', '/v1/users?search=aiko'))['users'] as Json[])[0]?.['id'],
    group: await create('/v1/groups', { name: 'Sales' }),
    client: await create('/v1/oauth/clients', { ...client, grantTypes: ['device_code'] }),
    directory: await create('/v1/directories', { name: 'Staff', type: 'scim' }),
    provider: await create('/v1/providers', {
      name: 'SSO', mailDomains: ['example.org'], origins: [lab.server.url], privateNetwork: true, oidc: { issuer: 'https://localhost:9443', clientId: 'sotto' },
    }),
  });
  await call('PUT', '/v1/mail', mail);
  await call('PUT', retentionPath, { days: 20 });
  await call('PUT', contactsPath, { external: [], rules: [rule] });
  await call('PUT', '/admin/v1/sip/trunks/carrier', { networks: ['192.0.2.0/24'] });
  await call('PUT', '/admin/v1/sip/routes/main', { direction: 'inbound', number: '*' });
  await call('PUT', '/admin/v1/sip/accounts/desk', { password: 'a long password' });
  await call('PUT', '/admin/v1/sip/applications/clinic', { maxConcurrent: 2, dailyCalls: 20, dailyMinutes: 200 });
  await call('PUT', '/admin/v1/sip/extensions/2001', { user: ids['user'] });
  ui = await lab.signIn();
  await ui.open('profile'); // the policy for second factors would otherwise end this session
  await ui.action('add-totp').click();
  await ui.fill({ 'totp-code': totp(await readTotpKey(ui)) });
  await ui.page.keyboard.press('Enter');
  await ui.press('codes-saved');
}, options);

after(() => lab.stop());

/** Fills in a form that is open, and returns it. */
async function findForm({ form: name, input }: Pick<Case, 'form' | 'input'>) {
  const form = await ui.see(`form[data-document="${name}"]:has([name="${Object.keys(input)[0]}"])`);
  await ui.fill(input);
  return form;
}

/** Opens a page afresh, fills in a form, and returns that form. */
async function fillForm({ page: [id, ...parameters], button, ...rest }: Pick<Case, 'form' | 'page' | 'button' | 'input'>) {
  await ui.page.keyboard.press('Escape');
  await ui.open('features');
  await ui.open(id, ...parameters.map(expand));
  if (button) await ui.action(button[0], button[1] ? await ui.row(button[1]) : ui.page).click();
  return findForm(rest);
}

type Form = Awaited<ReturnType<typeof fillForm>>;

const submit = (form: Form): Promise<void> => ui.action('submit', form).click();

/** Waits until the form has been submitted without an error. */
async function expectDone(form: Form): Promise<void> {
  await form.locator('.spinner').waitFor({ state: 'detached' });
  assert.deepEqual(await form.locator('[role=alert]').allInnerTexts(), []);
}

async function expectConflict(form: Form, shown: RegExp): Promise<void> {
  const text = await form.locator('[role=alert]').innerText();
  assert.match(text, /someone else has changed/);
  assert.match(text, shown);
}

test('a change of another card is kept without a question', options, async () => {
  const form = await fillForm({ form: 'policy', page: ['policies', 'support'], input: { supportAccess: 'account' } });
  await changeBehindPage(policyPath, { fixedNames: true });
  await submit(form);
  await expectDone(form);
  assert.partialDeepStrictEqual(await call('GET', policyPath), { supportAccess: 'account', fixedNames: true });
});

test('a list that is typed as text keeps another person’s entry', options, async () => {
  const path = '/admin/v1/sip/policy';
  const form = await fillForm({ form: 'sip-policy', page: ['sip', 'policy'], input: { denyPrefixes: '+44909' } });
  await changeBehindPage(path, { denyPrefixes: ['+1900'] });
  await submit(form);
  await expectConflict(form, /→ \+1900 \(merged with your change\)/);
  await submit(form);
  await expectDone(form);
  assert.deepEqual((await call('GET', path))['denyPrefixes'], ['+1900', '+44909']);
  await changeBehindPage(path, { denyPrefixes: [] });
});

test('the appliance refuses a change whose warning was shown for an older version', options, async () => {
  const form = await fillForm({ form: 'retention', page: ['retention'], input: { days: 10 } });
  await submit(form);
  await ui.see('dialog[open]', 'older than 10 days');
  await changeBehindPage(retentionPath, { days: 25 });
  await ui.confirm();
  await expectConflict(form, /20 → 25/);
  await ui.review('conflict');
  assert.equal((await call('GET', retentionPath))['days'], 25);
  await changeBehindPage(retentionPath, { days: 20 });
});

test('the identity service refuses a stale version in the secure channel', options, async () => {
  const form = await fillForm({ form: 'policy', page: ['policies'], input: { region: 'ours' } });
  // The form checks the region between reading and writing the policy.
  await ui.page.route('**/admin/v1/nodes', async (route) => {
    await changeBehindPage(policyPath, { region: 'theirs' });
    await route.fulfill({ json: { nodes: [{ region: 'ours', state: 'alive' }] } });
  }, { times: 1 });
  await submit(form);
  await expectConflict(form, /→ theirs/);
  assert.equal((await call('GET', policyPath))['region'], 'theirs');
  await changeBehindPage(policyPath, { region: '' });
});

test('a SIP gateway refuses a stale version, so an entry that was deleted stays deleted', options, async () => {
  const path = '/admin/v1/sip/routes/spare';
  await call('PUT', path, { direction: 'inbound', number: '3000' });
  const form = await fillForm({ form: 'sip-route', page: ['sip', 'routes'], button: ['edit', 'spare'], input: { label: 'Osaka' } });
  await ui.page.route(`**${path}`, async (route) => {
    if (route.request().method() === 'PUT') await call('DELETE', path);
    await route.continue();
  });
  await submit(form);
  assert.match(await form.locator('[role=alert]').innerText(), /Not found/);
  await assert.rejects(call('GET', path));
});

test('the settings of a connected service keep another officer’s change', options, async () => {
  const credential = (await lab.run('kms', 'officers', 'add', 'alice', '--single-administrator')).trim();
  const file = join(lab.server.data, 'alice.officer');
  writeFileSync(file, credential);
  const setSettings = (...values: string[]): Promise<string> => lab.run('kms', 'settings', 'set', 'caldav', ...values, '--officer-file', file);
  await setSettings('url=https://localhost:9443/', 'interval=60');
  await ui.page.keyboard.press('Escape');
  await ui.open('connected-services');
  await ui.action('edit-settings', await ui.see('[data-service=caldav]')).click();
  const form = await findForm({ form: 'service-settings', input: { url: 'https://localhost:9444/', credential } });
  await setSettings('interval=90');
  await submit(form);
  await expectConflict(form, /60 → 90/);
  await submit(form);
  await expectDone(form);
  assert.match(await lab.run('kms', 'settings', 'list'), /url=https:\/\/localhost:9444.*interval=90/s);
});

test('a new issuer is not saved without a warning, and the form keeps it', options, async () => {
  const form = await fillForm({ form: 'provider', page: ['providers', '{provider}'], input: { issuer: 'https://localhost:9444' } });
  await submit(form);
  await ui.see('dialog[open]', 'can no longer sign in');
  await ui.action('cancel').click();
  await expectDone(form);
  assert.equal(await form.locator('[name=issuer]').inputValue(), 'https://localhost:9444');
  assert.partialDeepStrictEqual(await call('GET', '/v1/providers/{provider}'), { settings: { oidc: { issuer: 'https://localhost:9443' } } });
});

test('session limits are shown and saved exactly', options, async () => {
  await changeBehindPage(policyPath, { sessionSeconds: 5400, idleSeconds: 630 });
  const form = await fillForm({ form: 'policy', page: ['policies', 'devices'], input: { inactiveDays: 0 } });
  assert.equal(await form.locator('[name=sessionHours]').inputValue(), '1.5');
  assert.equal(await form.locator('[name=idleMinutes]').inputValue(), '10.5');
  await ui.fill({ sessionHours: 2.5 });
  await submit(form);
  await expectDone(form);
  assert.partialDeepStrictEqual(await call('GET', policyPath), { sessionSeconds: 9000, idleSeconds: 630 });
  await changeBehindPage(policyPath, { sessionSeconds: 30 * 86_400, idleSeconds: 0 });
});

test('a form shows why the identity service refuses a value', options, async () => {
  const form = await fillForm({ form: 'policy', page: ['policies', 'devices'], input: { inactiveDays: 9999 } });
  await submit(form);
  assert.match(await form.locator('[role=alert]').innerText(), /inactiveDays: .*3650/);
});

for (const { path, source = path, other, method = 'PUT', shown, warning, result, ...opening } of cases) {
  test(`the form ${opening.form} on ${opening.page.join('/')} undoes no other change`, options, async () => {
    const form = await fillForm(opening);
    await call(method, path, other(await call('GET', source)));
    const changed = await call('GET', source);
    delete changed['nodes']; // their progress with the settings
    await submit(form);
    await expectConflict(form, shown);
    assert.partialDeepStrictEqual(await call('GET', source), changed);

    await submit(form);
    if (warning) {
      await ui.see('dialog[open]', warning);
      await ui.confirm();
    }
    await expectDone(form);
    assert.partialDeepStrictEqual(await call('GET', source), result);
  });
}
