// Phone accounts in the console, and how their calls appear to a host.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ConsoleLab, administrator } from '../console/console.mjs'
import { pictures, until } from '../lab/index.ts'
import { dialIn, startPhone } from './phone.mjs'
import { needsTool } from '../lab/require.mjs'

const options = { timeout: 240_000, skip: needsTool('baresip') }
let lab

before(async () => {
  lab = await ConsoleLab.start({ config: '[sip]\nenabled = true\n', devices: 1 })
  await until('the gateway is ready', async () => /sip: ready/.test(await lab.server.text('/readyz')))
}, options)

after(() => lab?.stop())

test('an account is given to a user, and its block is shown and lifted', options, async (t) => {
  const ui = await lab.signIn()
  t.after(() => ui.page.close())
  await ui.open('sip-accounts', 'access')
  await ui.fill({ accountFailures: 1 })
  await ui.press('submit')
  await ui.see('.notice', 'Saved')
  await ui.review('sip-access')

  await ui.open('sip-accounts')
  await ui.see('.empty', 'No phone accounts')
  await ui.press('add')
  await ui.fill({ username: 'alice', displayName: 'Alice’s desk', allowMd5: true, video: true, requireTls: false, user: 'alice' })
  await (await ui.see('[role=option]', administrator.name)).click()
  await ui.review('sip-account-dialog')
  await ui.confirm()
  const password = await (await ui.see('dialog .copy code')).textContent()
  await ui.press('close')
  startPhone(t, `<sip:alice@198.18.0.1>;auth_pass=${password}`)
  await ui.row(/Registered.*Alice Moreau.*baresip.*SRTP/)
  const allowsVideo = async () => Boolean((await lab.admin('GET', '/admin/v1/sip/accounts/alice')).video)
  assert.equal(await allowsVideo(), true)

  startPhone(t, '<sip:alice@198.18.0.1>;auth_pass=an-old-password')
  await ui.row('Blocked')
  await ui.review('sip-accounts')
  await ui.open('sip', 'blocks')
  await ui.row(/Phone account.*alice@198\.18\.0\.1.*Wrong passwords/)
  await lab.admin('PUT', '/admin/v1/sip/access', { ...await lab.admin('GET', '/admin/v1/sip/access'), accountFailures: 10 })
  await ui.open('sip-accounts')
  await ui.press('unblock')
  await ui.confirm()
  await ui.rowGone('Blocked')

  await ui.page.setViewportSize({ width: 390, height: 844 })
  await ui.press('edit')
  await ui.review('sip-account-narrow')
  await ui.confirm({ requireTls: true, video: false })
  await ui.row(/Not registered.*Alice Moreau.*TLS, SRTP/)
  assert.equal(await allowsVideo(), false)
  await ui.press('delete')
  await ui.confirm()
  await ui.see('.empty', 'No phone accounts')
})

test('a host tells an account from a caller that claims its name', options, async (t) => {
  const password = 'a-long-phone-password'
  await lab.admin('PUT', '/admin/v1/sip/accounts/boardroom', { password, allowMd5: true, requireTls: false, srtp: 'preferred' })
  const host = await lab.browser.person('Ann', `${lab.server.url}/?lang=en&name=Ann&camera=off`, { kiosk: false })
  await until('the web client', () => host.do(() => Boolean(window.sotto?.account)))
  await host.do(async () => {
    await window.sotto.newMeeting()
    await window.sotto.join()
  })
  const code = await until('the meeting has a code', () => host.do(() => window.sotto.state.code))
  const dial = (account) => startPhone(t, `${account};regint=0`, '-e', `/dial sip:${code.replaceAll('-', '')}@198.18.0.1`)
  const expectBadges = async (row) => {
    for (const badge of ['Verified phone', 'Unverified phone']) await host.page.waitForSelector(`${row}:has-text("boardroom") .affiliation:has-text("${badge}")`)
  }
  dial(`<sip:boardroom@198.18.0.1>;auth_pass=${password}`)
  await host.page.waitForSelector('.strip.knocks .affiliation:has-text("Verified phone")')
  dialIn(t, code, 'sip:boardroom@elsewhere.test')
  await host.page.click('.strip.knocks [data-action=who]')
  await expectBadges('.waiting .person')
  await host.page.screenshot({ path: join(pictures, 'sip-callers-waiting.png') })
  await host.page.click('.strip.knocks [data-action=admit]')
  await expectBadges('.person:not([data-knock])')
  await host.page.screenshot({ path: join(pictures, 'sip-callers-admitted.png') })
})

test('a user gets an extension, and the console warns until emergency calls have a trunk', options, async (t) => {
  const ui = await lab.signIn()
  t.after(() => ui.page.close())
  await ui.open('sip-extensions')
  await ui.see('.callout', 'Emergency services cannot be reached')
  await ui.press('add')
  await ui.fill({ extension: '911', number: '+1 212 555 0201', user: 'alice' })
  await (await ui.see('[role=option]', administrator.name)).click()
  await ui.press('submit')
  await ui.see('dialog', 'would dial the emergency number')
  await ui.review('sip-extension-dialog')
  await ui.confirm({ extension: '201' })
  await ui.row(/201.*Alice Moreau.*Alice Moreau.*\+12125550201/)
  await ui.review('sip-extensions')

  await lab.admin('PUT', '/admin/v1/sip/trunks/mock', { address: '127.0.0.1:5999', keepaliveSeconds: -1 })
  await lab.admin('PUT', '/admin/v1/sip/policy', { ...await lab.admin('GET', '/admin/v1/sip/policy'), region: 'US' })
  await ui.open('sip-extensions', 'rules')
  await ui.page.setViewportSize({ width: 390, height: 844 })
  await ui.fill({ callByName: true, phonesDialOut: true, emergencyTrunks: 'mock', emergencyCallback: '212 555 0100' })
  await ui.review('sip-calling-narrow')
  await ui.press('submit')
  await ui.page.getByText('Emergency services cannot be reached').waitFor({ state: 'detached' })
  await ui.see('.callout', 'No user has the emergency callback number')
  const { callByName, phonesDialOut } = await lab.admin('GET', '/admin/v1/sip/calling')
  assert.deepEqual({ callByName, phonesDialOut }, { callByName: true, phonesDialOut: true })
  await ui.open('sip-extensions')
  await ui.press('delete')
  await ui.confirm()
  await ui.see('.empty', 'No extensions')
})
