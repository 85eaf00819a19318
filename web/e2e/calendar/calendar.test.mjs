// Meetings in a space, the calendar connector with Radicale, and the feed, through the web client.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ConsoleLab, administrator } from '../console/console.mjs'
import { pictures, until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'
import { needsTool } from '../lab/require.mjs'

const options = { timeout: 200_000, skip: needsTool('radicale') }
const address = '127.0.0.1:5232'
const title = 'Budget <b>review</b>'
const directory = mkdtempSync(join(tmpdir(), 'radicale-'))
const requests = []
let lab
let radicale
let alice
let bob

async function sendToRadicale(method, path, body) {
  const response = await fetch(`http://${address}/bob/${path}`, { method, body, headers: { authorization: `Basic ${btoa('bob:calendar-secret')}` } })
  assert.ok(response.ok, `${method} ${path}: ${response.status}`)
  return (await response.text()).replaceAll('\r\n ', '')
}

const awaitCalendar = (text, present = true) => until(`${text} in the calendar: ${present}`, async () => (await sendToRadicale('GET', 'work/')).includes(text) === present)

async function reviewScreen(device, name) {
  await device.audit()
  if (process.env.SOTTO_PICTURES) await device.page.screenshot({ path: join(pictures, `calendar-${name}.png`) })
}

before(async () => {
  if (options.skip) return
  writeFileSync(join(directory, 'users'), 'bob:calendar-secret\n')
  radicale = spawn('radicale', ['--config', '', '--server-hosts', address, '--storage-filesystem-folder', directory,
    '--auth-type', 'htpasswd', '--auth-htpasswd-filename', join(directory, 'users'), '--auth-htpasswd-encryption', 'plain'], { stdio: 'ignore' })
  lab = await ConsoleLab.start()
  await lab.addUser('Bob Sato')
  alice = await Device.open(lab.browser, lab.server, administrator.name, '/messages', { viewport: { width: 1280, height: 900 } })
  bob = await Device.open(lab.browser, lab.server, 'Bob Sato', '/messages', { viewport: { width: 390, height: 780 }, scheme: 'dark', locale: 'ja' })
  for (const device of [alice, bob]) {
    device.page.on('request', (request) => requests.push(request.postData()))
    await device.signIn()
  }
  for (const officer of ['olga', 'otto']) {
    const file = join(directory, officer)
    writeFileSync(file, await lab.run('kms', 'officers', 'add', officer), { mode: 0o600 })
    await lab.run('kms', 'settings', 'set', 'caldav', `url=http://${address}`, 'interval=1', '--officer-file', file)
    await lab.run('content', 'enable', 'caldav', '--officer-file', file)
  }
  await until('Radicale', () => fetch(`http://${address}`))
  for (const name of ['home/', 'work/']) await sendToRadicale('MKCALENDAR', name)
}, options)

after(async () => {
  radicale?.kill()
  await lab?.stop()
  rmSync(directory, { recursive: true })
})

test('a meeting of a space reaches the home page and the calendar of a member (P7, K14)', options, async () => {
  await alice.createGroup('Finance', ['Bob Sato'])
  await alice.see('[data-access=calendar]', 'but no messages')
  await alice.click('space-meetings')
  await alice.click('schedule-in-space')
  await alice.page.fill('#plan-title', title)
  await alice.page.selectOption('#plan-repeat', 'weekly')
  await alice.page.fill('#plan-agenda', '1. 来期の予算\n2. Hiring')
  await reviewScreen(alice, 'form')
  await alice.click('plan')
  await alice.see('.space-meetings h3', title)
  await reviewScreen(alice, 'list')

  await bob.openSpace('Finance')
  await bob.row(`Meeting scheduled: ${title}`)
  await reviewScreen(bob, 'message')
  await bob.page.goto(lab.server.url)
  await bob.click('details', await bob.see('.plans li', title))
  await bob.see('.meeting-agenda', '来期の予算')
  await bob.page.keyboard.press('Escape')
  await bob.click('calendar-settings')
  await bob.click('connect-calendar')
  await bob.page.fill('#caldav-user', 'bob')
  await bob.page.fill('#caldav-password', 'wrong')
  await bob.click('confirm')
  await bob.see('dialog [role=alert]', '拒否されました')
  await reviewScreen(bob, 'connect')
  await bob.page.fill('#caldav-password', 'calendar-secret')
  await bob.click('confirm')
  await bob.page.selectOption('#caldav-calendar', '/bob/work/')
  await bob.click('confirm')
  await bob.see('dialog [data-state=ok]')
  const created = execFileSync(lab.server.binary, ['kms', 'audit', 'list', 'localhost', '--event', 'resource.create', '--data', join(lab.server.data, 'kms')])
  assert.ok(String(created).match(/reserved for caldav/g).length >= 2, 'the request channel and the connection are reserved')
  await awaitCalendar(`SUMMARY:${title}`)
  await awaitCalendar('1. 来期の予算\\n2. Hiring')
})

test('the feed has the meeting without its title, until it is revoked', options, async () => {
  await bob.click('create-feed')
  const { pathname } = new URL(await (await bob.see('.feed-url')).textContent())
  const fetchFeed = () => bob.page.evaluate(async (path) => (await fetch(path)).text(), pathname)
  assert.match(await fetchFeed(), /SUMMARY:Sotto meeting/)
  await reviewScreen(bob, 'settings')
  await bob.click('revoke-feed')
  await bob.click('submit', bob.page.locator('[data-dialog=revoke-feed]'))
  await bob.see('[data-action=create-feed]')
  assert.match(await fetchFeed(), /revoked/)
})

test('an event at @sotto appears under its title, and a refused one is reported', options, async () => {
  const day = new Date(Date.now() + 3 * 86_400_000).toISOString().slice(0, 10).replaceAll('-', '')
  for (const [uid, lines] of [['a', 'SUMMARY:採用面接'], ['b', 'SUMMARY:Invitation\nORGANIZER:mailto:carol@example.org']]) {
    await sendToRadicale('PUT', `work/${uid}.ics`, `BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:${uid}\nDTSTART:${day}T100000Z\nDURATION:PT1H\nLOCATION:@sotto\n${lines}\nEND:VEVENT\nEND:VCALENDAR\n`)
  }
  await bob.see('dialog .callout', '主催者だけ')
  await bob.click('connect-calendar')
  await bob.page.fill('#caldav-password', 'calendar-secret')
  await bob.click('confirm')
  assert.equal(await bob.page.inputValue('#caldav-calendar'), '/bob/work/')
  await bob.click('confirm')
  await bob.see('dialog [data-state=ok]')
  await bob.page.reload()
  await (await bob.see('.plans li', '採用面接')).scrollIntoViewIfNeeded()
  await reviewScreen(bob, 'home')
})

test('an edit whose announcement is deleted is undone', options, async () => {
  const agendas = '**/calendar/meetings/**'
  await alice.page.route(agendas, async (route) => {
    await awaitCalendar('FREQ=WEEKLY', false)
    await route.fulfill({ status: 409, json: { code: 'conflict' } }) // as after a deletion by DLP
  })
  await alice.click('edit-meeting')
  await alice.page.selectOption('#plan-repeat', 'daily')
  await alice.click('plan')
  await alice.see('dialog [role=alert]', 'Nothing was saved')
  await awaitCalendar('FREQ=WEEKLY')
  await alice.page.unroute(agendas)
})

test('an edit and a cancellation follow, and no request has had plaintext', options, async () => {
  await alice.page.fill('#plan-title', 'Budget decision')
  await alice.click('plan')
  await awaitCalendar('SUMMARY:Budget decision')
  await alice.click('cancel-meeting')
  await alice.click('submit')
  await alice.row('Meeting canceled: Budget decision')
  await awaitCalendar('Budget', false)
  await bob.click('calendar-settings')
  await bob.click('disconnect-calendar')
  await bob.click('submit', bob.page.locator('[data-dialog=disconnect-calendar]'))
  await bob.page.locator('dialog [data-state]').waitFor({ state: 'detached' })
  assert.match(requests.join(), /Sotto meeting/)
  assert.doesNotMatch(requests.join(), /Budget|Hiring|calendar-secret/)
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})
