// The rules of membership in the web client. A change at the KMS alone stands for a modified client.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, pictures, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'

const server = new Server()
let browser, alice, bob, carol

const callKms = ({ page }, method, ...args) => page.evaluate(([m, a]) => window.sotto.account.keys[m](...a).catch((e) => e.code), [method, args])

/** Creates a space as a client without marks does, and returns its resource. */
async function createUnmarked(creator, member, kind, moderated) {
  const resource = await callKms(creator, 'createResource', { authIds: [member.id], moderated })
  assert.equal(await creator.page.evaluate(async (space) => {
    const path = '/api/v1/messaging/spaces'
    const send = async (refused) => fetch(path, {
      method: 'POST', body: JSON.stringify(space), headers: { ...await window.sotto.account.do.authorization('POST', path, refused), 'content-type': 'application/json' },
    })
    const first = await send(null)
    return (first.ok ? first : await send({ authorization: '', nonce: first.headers.get('dpop-nonce') ?? '' })).status
  }, { id: resource.uri.slice(-36), kind, moderated, members: [{ account: member.id, role: 'participant' }] }), 200)
  return resource
}

async function openDetails(device, { uri }) {
  await device.page.click(`.msg-space[href$="${uri.slice(-36)}"]`)
  await device.click('details')
}

before(async () => {
  [browser] = await Promise.all([chromium(), server.start()])
  ;[alice, bob, carol] = await Promise.all(['Alice Moreau', 'Bob Ito', 'Carol Diaz'].map((name) => Device.open(browser, server, name)))
  await alice.claim(server)
  for (const device of [bob, carol]) await device.signUp(await alice.invite(device.email))
  for (const device of [alice, bob, carol]) device.id = await device.account('accountName')
  await bob.page.click('a[href="/messages"]')
}, { timeout: 240_000 })

after(async () => {
  await browser?.close()
  await server.stop()
})

test('the client marks a direct space, whose creator then cannot remove the other member', { timeout: 120_000 }, async () => {
  const { uri, authorizations } = await createUnmarked(alice, bob, 'direct', true)
  await until('the space is marked', async () => (await callKms(alice, 'resource', uri)).fixed)
  assert.equal(await callKms(alice, 'deauthorize', authorizations.find((a) => a.authId === bob.id).uri), 'forbidden')
})

test('after a repair, the notice and the member list name the author of the change', { timeout: 120_000 }, async () => {
  const group = await createUnmarked(bob, alice, 'group', false)
  await callKms(alice, 'authorize', group.uri, [carol.id])
  await openDetails(bob, group)
  await bob.see('.msg-notice', 'Alice Moreau added Carol Diaz')
  await bob.see(`[data-account="${carol.id}"] .msg-added-by`, 'Added by Alice Moreau')
  if (process.env.SOTTO_PICTURES) await bob.page.screenshot({ path: join(pictures, 'messaging-members.png'), animations: 'disabled' })
  await bob.audit()
  await bob.click('details')
})

test('a member who marks a group as direct does not freeze it', { timeout: 120_000 }, async () => {
  const group = await createUnmarked(bob, alice, 'group', true)
  await callKms(alice, 'markResource', group.uri, 'direct')
  assert.equal((await callKms(alice, 'resource', group.uri)).fixed, true)
  await openDetails(bob, group)
  await bob.click('add-members')
  await bob.pickPerson('Carol', 'Carol')
  await bob.click('confirm')
  await bob.see('.msg-notice', 'Bob Ito added Carol Diaz')
})
