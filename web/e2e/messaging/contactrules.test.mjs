// A contact rule between two colleagues who have a conversation and a scheduled meeting.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { Server, until } from '../lab/index.ts'
import { launchBrowser, phone, review } from '../identity/policylab.mjs'
import { callApi, openDevice, runCtl } from './spaces.mjs'

const server = new Server()
const options = { timeout: 120_000 }
let browser, alice, bob

async function setStatus(text) {
  await alice.click('account-menu')
  await alice.click('set-status')
  await alice.page.fill('#status-text', text)
  await alice.page.keyboard.press('Enter')
  await alice.page.locator('#status-text').waitFor({ state: 'detached' })
}

async function inviteAlice(title) {
  await bob.page.goto(server.url)
  await bob.click('schedule')
  await bob.page.fill('#plan-title', title)
  await bob.page.fill('#plan-invitees', 'alice')
  await bob.click('add-invitee')
  await bob.click('plan')
}

before(async () => {
  ;[browser] = await Promise.all([launchBrowser(), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice, ...phone })
  await alice.createGroup('Research', [bob.name])
  await inviteAlice('Merger')
  await alice.see('.notice', 'You are invited to “Merger”')
}, options)

after(() => Promise.all([browser?.close(), server.stop()]))

test('the text of a message whose upload is gone returns to the field', options, async () => {
  const uploaded = alice.page.waitForResponse((response) => response.ok() && /\/files\/[^/]+\/./.test(response.url()))
  await alice.attach({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('figures') })
  await callApi(alice, 'DELETE', /\/spaces\/[^/]+\/files\/[^/]+/.exec((await uploaded).url())[0])
  await alice.composer().fill('For @Bob Ito')
  await alice.click('send')
  const refused = await alice.see('.msg-row.pending', 'The upload has expired')
  await alice.composer().fill('Thanks')
  await alice.click('edit-unsent')
  await refused.waitFor({ state: 'detached' })
  assert.equal(await alice.composer().inputValue(), 'For @Bob Ito\nThanks')
})

test('a rule hides the status and the photo', options, async () => {
  await alice.click('account-menu')
  await alice.click('account')
  const [chooser] = await Promise.all([alice.page.waitForEvent('filechooser'), alice.click('choose-photo')])
  await chooser.setFiles({ name: 'me.png', mimeType: 'image/png', buffer: await alice.page.screenshot() })
  await alice.see('.shell-avatar img')
  let received = ''
  bob.page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => { received += payload }))
  await bob.page.goto(`${server.url}/messages`)
  await bob.openSpace('Research')
  await bob.click('details')
  await bob.see('.msg-members img.avatar')
  await setStatus('At lunch')
  const status = await bob.see('.msg-members bdi', 'At lunch')

  await runCtl(server, 'messaging', 'rules', 'add', 'deny', `account:${alice.email}`, `account:${bob.email}`)
  await setStatus('Buy ACME')
  await status.waitFor({ state: 'detached' })
  const seen = received.length
  await bob.page.reload()
  await bob.click('details')
  const account = await alice.account('accountName')
  await until('the status is reported as empty', () => received.includes(`"${account}","revision":0`, seen))
  assert.doesNotMatch(received, /Buy ACME/)
  assert.deepEqual(await callApi(bob, 'GET', `/photos?ids=${account.split('@')[0]}`), { versions: {} })
  await bob.see('.msg-members span.avatar', 'AM')
})

test('a rule hides typing, and is the stated reason of a refusal', options, async () => {
  let received = ''
  alice.page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => { received += payload }))
  await Promise.all([alice, bob].map(({ page }) => page.reload()))
  await until('Alice is connected', () => received !== '')
  await bob.send('Sell')
  await bob.see('.msg-status', '組織のルールにより')
  await bob.page.reload()
  await bob.see('.msg-status', '組織のルールにより')
  assert.doesNotMatch(received, /"type":"typing"/)
})

test('a rule hides an earlier invitation, and refuses a new one and a change of organizer', options, async () => {
  const listed = alice.page.waitForResponse('**/schedule/invitations')
  await alice.page.click('.shell-nav a[href="/"]')
  assert.deepEqual(await (await listed).json(), { invitations: [] })

  const refusal = 'Alice Moreau とのやり取りは制限されています'
  await inviteAlice('Tip')
  await bob.see('dialog [role=alert]', refusal)
  await bob.see('dialog [role=status]', '会議は作成されました')
  await review(bob, 'invitee-separated')
  for (const action of ['remove-invitee', 'plan', 'transfer']) await bob.click(action)
  await bob.page.fill('#plan-organizer', alice.email)
  await bob.click('transfer-confirm')
  await bob.see('dialog [role=alert]', refusal)
})

test('a browser forgets an unknown enrollment token', options, async () => {
  await alice.page.goto(`${server.url}/messages#enroll=se1.${'a'.repeat(26)}`)
  await until('the token is read and forgotten', () => alice.page.evaluate(() => !location.hash && !localStorage.getItem('sotto.enrollment')))
})
