// The findings of the health checks in the console, and the way there from the account page.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { administrator, ConsoleLab } from './console.mjs'
import { Device } from '../messaging/messaging.mjs'
import { inspectScreen, phone } from '../messaging/spaces.mjs'

const options = { timeout: 120_000 }
let lab
let ui

before(async () => {
  lab = await ConsoleLab.start({ config: '[recording]\nenabled = true\n' })
  ui = await lab.signIn()
}, options)

after(() => lab?.stop())

test('health offers to acknowledge a rewind', options, async (t) => {
  const alert = {
    kind: 'database_rewound', severity: 'critical', subject: 'kms',
    message: 'its data went back to 2026-03-01T12:00:00Z, and changes from then until 2026-03-01T13:00:00Z are lost',
    remedy: 'repeat the revocations and removals of that period, and then run `sotto ctl acknowledge-rewind`',
  }
  await ui.page.route('**/admin/v1/health', async (route) => {
    const json = await (await route.fetch()).json()
    json.nodes[0].alerts = [alert]
    await route.fulfill({ json })
  })
  t.after(() => ui.page.unrouteAll({ behavior: 'wait' }))
  await ui.open('health')
  await ui.action('acknowledge-rewind').waitFor()
  await ui.review('health-rewind')
  await ui.press(ui.action('acknowledge-rewind'))
  const [response] = await Promise.all([ui.page.waitForResponse('**/acknowledge-rewind'), ui.confirm()])
  assert.equal(response.status(), 204)
})

test('the Health page and the setup guide show the same findings', options, async () => {
  for (const page of ['health', 'setup']) {
    await ui.open(page)
    await ui.see('.callout code', /^sotto kms approve recorder /)
    await ui.see('.callout', /no backups are scheduled.*seal key/)
    await ui.see('.callout', /same file system as the data of the KMS/)
    await (page === 'health' ? ui.see('.details div', /Recording connectorDegraded.*not approved/) : ui.see('.card', /Check this node.*To do/))
    await ui.review(`findings-${page}`)
  }
  await ui.open('health')
  await ui.page.selectOption('.preferences [name=language]', 'ja')
  for (const text of [/承認されていない.*オフィサー 2 名/, /定期バックアップ.*シール鍵のコピー/, /同じファイルシステム.*マウント/]) await ui.see('.callout', text)
  await ui.page.setViewportSize(phone.viewport)
  await ui.review('findings-phone')
})

test('the account page leads an administrator to the console', options, async () => {
  const device = await Device.open(lab.browser, lab.server, 'Admin', '/account', phone)
  await device.page.fill('#email', administrator.email)
  await device.page.fill('#password', administrator.password)
  await device.page.keyboard.press('Enter')
  await device.see('h2', '管理コンソール')
  await inspectScreen(device, 'console-link')
  const [opened] = await Promise.all([device.page.context().waitForEvent('page'), device.click('open-console')])
  await opened.locator('main h1').waitFor()
  assert.match(opened.url(), /^https:\/\/localhost:8444\/console\//)
})
