// The console's meeting history, storage use, logs and combined audit log.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { ConsoleLab, administrator } from './console.mjs'
import { submitForm } from './consolesteps.mjs'
import { chromium, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'

const options = { timeout: 240_000 }
let lab
let ui
let claimCode
let bob

before(async () => {
  lab = await ConsoleLab.start({ claim: false, config: 'messaging.files_total_quota_bytes = 2_000_000_000\n' })
  await lab.browser.close()
  lab.browser = await chromium({ devices: 1, more: ['--ignore-certificate-errors'] })
  claimCode = await lab.claimCode()
  await lab.signUp(administrator, claimCode)
  ui = await lab.signIn()
  await lab.addUser('Bob Tanaka')
  bob = await Device.open(lab.browser, lab.server, 'Bob Tanaka', '/sign-in')
  await bob.signIn()
  await bob.page.waitForFunction(() => window.sotto?.account.state.user)
  await bob.page.goto(`${lab.server.url}/messages`)
  await bob.createGroup('Project Kestrel', ['Alice Moreau'])
  await bob.send('The merger is on')
  await bob.attach({ name: 'terms.bin', mimeType: 'application/octet-stream', buffer: Buffer.alloc(250_000) })
  await bob.sendFiles(1, 'Latest draft')
  await until('the file is sent', async () => (await lab.admin('GET', '/admin/v1/messaging/storage')).files === 1)
}, options)

after(() => lab?.stop())

async function reviewOnBothScreens(name) {
  await ui.review(name)
  const desktop = ui.page.viewportSize()
  await ui.page.setViewportSize({ width: 390, height: 780 })
  await ui.review(`${name}-phone`)
  await ui.page.setViewportSize(desktop)
}

test('the history tells whose network made a call bad', options, async () => {
  const { room } = await lab.admin('POST', '/admin/v1/conferences')
  const meetingUrl = `${lab.server.url}/m/${room}?lang=en&camera=off`
  const network = await bob.page.context().newCDPSession(bob.page)
  const losePackets = (packetLoss) => network.send('Network.emulateNetworkConditions', { offline: false, latency: 1, downloadThroughput: 1e7, uploadThroughput: 1e7, packetLoss })
  await network.send('Network.enable')
  await losePackets(0)
  const ann = await lab.browser.person('Ann', `${meetingUrl}&name=Ann`, { viewport: { width: 480, height: 360 } })
  await bob.page.goto(meetingUrl)
  for (const { page } of [ann, bob]) await page.click('[data-action=join]:visible')
  await until('both are connected', async () => Object.values(await lab.server.people(room)).filter(({ media }) => media.state === 'connected').length === 2)
  await losePackets(25)
  await until('the loss is recorded', async () => {
    const { meetings: [{ id }] } = await lab.admin('GET', '/admin/v1/history')
    assert.match(JSON.stringify(await lab.admin('GET', `/admin/v1/history/${id}`)), /"cause":"uplinkLoss"/)
    return true
  })
  await lab.admin('DELETE', `/admin/v1/conferences/${room}`)
  await Promise.all([ann.close(), bob.page.close()])

  await ui.open('history')
  await ui.fill({ search: 'nobody' })
  await ui.see('.empty')
  await ui.fill({ search: 'bob@example.org', issues: 'only' })
  await ui.row('with problems')
  await ui.review('history')
  await ui.press(await ui.see('tbody a', 'Bob Tanaka'))
  await ui.row(/Bob Tanaka.*Packet loss when sending.*UDP/)
  await ui.review('history-meeting')
  assert.doesNotMatch(await (await ui.row('Ann')).innerText(), /Packet loss/)
  await ui.press(await ui.see('tbody a', 'Ann'))
  await ui.see('.callout', 'trouble sending: Bob Tanaka')
  await ui.press(await ui.see('a.back'))
  await ui.press(await ui.see('tbody a', 'Bob Tanaka'))
  await ui.see('.callout', /For \d+ seconds, [\d.]+% of the packets from the participant were lost/)
  await ui.see('.chart', /Packet loss.*Uplink/)
  await ui.see('dd', 'Chrome · Linux')
  await reviewOnBothScreens('history-participant')
})

test('one audit log has the records of all services, and no page views (E6)', options, async () => {
  await ui.open('audit')
  await ui.row('file.shared')
  await reviewOnBothScreens('audit-combined')
  const exportCsv = async () => String((await ui.download('export')).content)
  assert.doesNotMatch(await exportCsv(), /get-session|list-activity|audit\.read|merger|terms\.bin|Kestrel/)
  await ui.fill({ search: 'Bob Tanaka' })
  await ui.rowGone('server.started')
  await ui.row(/message\.sent.*Bob Tanaka/)
  const rows = (await exportCsv()).trim().split('\r\n').slice(1).map((line) => line.split(','))
  assert.deepEqual([...new Set(rows.map(([, kind]) => kind))].sort(), ['file', 'identity', 'kms', 'meeting', 'message'])
  const times = rows.map(([at]) => Date.parse(at))
  assert.ok(times.every((time, i) => i === 0 || time <= times[i - 1] + 1000), 'newest first')
  await ui.fill({ search: '', reads: true })
  await ui.row('audit.read')
  await ui.fill({ from: '', to: '2020-01-01' })
  await ui.see('.empty', 'No matching events')
  await ui.fill({ from: '2999-01-01', to: '' })
  await until('no log has future events', async () => (await exportCsv()).trim().split('\r\n').length === 1)
})

test('storage use is shown by kind and by space', options, async () => {
  await ui.open('storage')
  await ui.see('.stats div', /Files \(1\)250\skB/)
  await ui.see('.stats div', /Messages \(2\)/)
  await ui.row('Bob Tanaka')
  await ui.row(/Data directory.*%/)
  await ui.row(/Meeting history.*30 days.*history\.keep_days/)
  await ui.row(/Usage reports.*Forever.*activity\.usage_keep_days/)
  await ui.row(/Files of messages.*2\sGB.*files_total_quota_bytes.*%.*Forever/)
  await reviewOnBothScreens('storage')
})

test('the logs of the services are shown without secrets', options, async () => {
  await ui.open('logs')
  await ui.row('appliance')
  await ui.review('logs')
  await ui.fill({ process: 'kms', search: 'root key' })
  await ui.rowGone('appliance')
  await ui.row('root key created')
  const all = JSON.stringify(await lab.admin('GET', '/admin/v1/logs?limit=500'))
  assert.deepEqual([claimCode, lab.server.token].filter((secret) => all.includes(secret)), [])
})

test('sharing quality data is a choice that the audit log shows (RT4)', options, async () => {
  await ui.open('quality-data')
  await ui.see('.callout', 'No quality data is shared')
  await ui.see('.card', 'are never sent')
  await submitForm(ui, { 'history.share_quality': true, 'history.partner_url': lab.server.admin, 'history.partner_secret': `whsec_${'A'.repeat(32)}` })
  await ui.see('.callout', /is shared with.*Delivery failed/) // it is not a public address
  await ui.review('quality-data')
  await ui.open('audit')
  await ui.row(/Alice Moreau.*history\.share_quality/)
})

test('erasing an account removes its name from the history', options, async () => {
  const { events: [{ actor }] } = await lab.admin('GET', '/admin/v1/messaging/events?event=file.shared')
  await lab.admin('POST', `/admin/v1/messaging/accounts/${actor}/erase`)
  await ui.open('history')
  await ui.press(await ui.see('tbody a', /^Ann$/))
  await ui.row('Erased user')
})
