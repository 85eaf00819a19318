// Accounts and keys in real browsers: Chromium speaks the hybrid suite to the services, Firefox P-256.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { agree } from '../core/e2ee/consent.mjs'
import { chromium, firefox, link, pictures, Server, until as soon } from '../lab/index.ts'
import { selected, unless } from '../suites.mjs'

// Passwords are work on purpose, and two services start beside the appliance.
const until = (what, f) => soon(what, f, 120_000)
// A blank page of another origin, for the SDK.
const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n`)
let cr
let ff
let alice // Chromium, the first account
let bob // Firefox
let resource
let room
const password = 'seven quiet geese at noon'
const invitations = {}

/** What an operator on the server's own machine is told. */
const operator = (path) => new Promise((resolve, reject) => {
  request({ socketPath: join(server.data, 'identity/admin.sock'), path }, (res) => {
    let text = ''
    res.on('data', (d) => { text += d })
    res.on('end', () => (res.statusCode === 200 ? resolve(JSON.parse(text)) : reject(new Error(text))))
  }).on('error', reject).end()
})

const open = (browser, name, path) => browser.person(name, `${server.url}${path}${path.includes('?') ? '&' : '?'}lang=en`, { tone: 440, hue: 200, kiosk: false, width: 320, height: 180 })

/** Fills a form in as a person does, and sends it. */
async function fill(p, values) {
  for (const [id, value] of Object.entries(values)) {
    await until(`${p.name} sees the field ${id}`, () => p.do((i) => document.getElementById(i)?.checkVisibility(), id))
    await p.do((i) => { document.getElementById(i).focus(); document.getElementById(i).select() }, id)
    await p.page.keyboard.type(value)
  }
  await p.page.keyboard.press('Enter')
}
const problem = (p) => until(`${p.name} is told of a problem`, () => p.do(() => document.querySelector('.problem:not([hidden])')?.textContent))
const signedIn = (p, name) => until(`${name} is in the navigation`, async () => (await p.do(() => document.querySelector('.shell-user')?.textContent))?.includes(name))
async function openAccount({ page }) {
  await page.click('[data-action=account-menu]')
  await page.click('[data-action=account]')
}
const signedOut = (p) => until(`${p.name} is signed out`, () => p.do(() => window.sotto.account.state.user === null && window.sotto.account.state.service === 'there'))
/** Calls the client of the key service; a refusal is its code. */
const keys = (p, method, ...args) => p.do(([m, a]) => window.sotto.account.keys[m](...a).then((r) => r, (e) => e.code), [method, args])

before(async () => {
  await server.start()
  ;[cr, ff] = await Promise.all([chromium(), firefox()])
}, { timeout: 300_000 })

after(async () => {
  await Promise.all([cr?.close(), ff?.close()])
  await server.stop()
})

test('the first person signs up with the claim code', { timeout: 300_000 }, async () => {
  const { claim } = (await until('the identity service', () => operator('/v1/organisations'))).organisations[0]
  alice = await open(cr, 'Alice', '/')
  await until('the way in', () => alice.do(() => document.querySelector('.corner a')?.click() ?? document.getElementById('email')))
  await alice.do(() => document.querySelector('a[href^="/sign-up"]').click())
  await fill(alice, { name: 'Alice Moreau', email: 'alice@localhost', password })
  await fill(alice, { code: 'aaaaa-aaaaa-aaaaa-aaaaa' })
  assert.match(await problem(alice), /code is invalid/)
  await fill(alice, { code: claim })
  await signedIn(alice, 'Alice Moreau')
  assert.equal((await alice.state()).screen, 'start')
})

test('she signs in elsewhere; a wrong password and an unknown address get one answer', { timeout: 300_000 }, async () => {
  bob = await open(ff, 'Bob', '/sign-in')
  await fill(bob, { email: 'alice@localhost', password: 'six quiet geese at noon' })
  const wrong = await problem(bob)
  await bob.page.reload()
  await fill(bob, { email: 'nobody@localhost', password })
  assert.equal(await problem(bob), wrong)
  await fill(bob, { email: 'alice@localhost', password })
  await signedIn(bob, 'Alice Moreau')
  await openAccount(bob)
  const devices = () => bob.do(() => [...document.querySelectorAll('.devices li')].map((d) => d.textContent))
  const [first, second] = await until('both devices', async () => (await devices()).length === 2 && devices())
  assert.match(first, /Firefox · Linux.*This browser/)
  assert.match(second, /Chrome · Linux.*Last used/)
})

// Row DV9: and only the trust roots and the key for a remote wipe are left in this one.
test('signed out everywhere, the other browser is out as well', { timeout: 300_000 }, async () => {
  await bob.do(() => document.querySelector('[data-action=everywhere]').click())
  await bob.do(() => document.querySelector('[data-action=everywhere-confirm]').click())
  await signedOut(bob)
  const kept = await bob.do(async () => {
    const done = (r) => new Promise((resolve) => { r.onsuccess = () => resolve(r.result) })
    const names = await done((await done(indexedDB.open('sotto'))).transaction('account').objectStore('account').getAllKeys())
    return [...names, ...Object.keys(localStorage)]
  })
  assert.deepEqual(kept, ['encrypted retiredKeys', 'trust'])
  await until('Alice is told when she looks at the page again', () => alice.do(() => {
    document.dispatchEvent(new Event('visibilitychange'))
    return window.sotto.account.state.ended === 'revoked'
  }))
  assert.match(await alice.do(() => document.querySelector('.notice.warn').textContent), /You were signed out/)
  await alice.page.click('.corner a')
  await fill(alice, { password }) // the address is remembered
  await signedIn(alice, 'Alice Moreau')
})

test('an invitation link makes an account', { timeout: 300_000 }, async () => {
  for (const name of ['bob', 'mallory']) invitations[name] = await alice.do((email) => window.sotto.account.do.invite(email), `${name}@localhost`)
  await bob.page.goto(server.url + invitations.bob.replace('#', '?lang=en#'))
  await fill(bob, { name: 'Bob', password })
  await signedIn(bob, 'Bob')
})

test('a name and a password are changed', { timeout: 300_000 }, async () => {
  await openAccount(bob)
  await fill(bob, { name: 'Bob Berg' })
  await signedIn(bob, 'Bob Berg')
  const another = 'eight loud geese at noon'
  await fill(bob, { password: 'a guess of somebody', 'new-password': another })
  assert.match(await problem(bob), /current password is incorrect/)
  await fill(bob, { password, 'new-password': another })
  await until('it is said', () => bob.do(() => document.querySelector('.notices').textContent.includes('Password changed')))
})

// Rows K2 and K12: content is sealed and opened here, with keys that come through a channel from the service to this device.
test('a key made in one browser is fetched in the other, by who is authorised', { timeout: 300_000 }, async () => {
  const id = await bob.do(() => window.sotto.account.state.user.id)
  resource = await until('the key service', async () => {
    const made = await keys(alice, 'createResource', { count: 1, authIds: [id] })
    return typeof made === 'object' ? made : assert.fail(made)
  })
  // The key itself nobody can compare: it does not leave WebCrypto. What one seals the other opens.
  const sealed = await alice.do(async (uri) => {
    const { key } = await window.sotto.account.keys.key(uri)
    if (key.extractable || await crypto.subtle.exportKey('raw', key).then(() => true, () => false)) throw new Error('the key can be read')
    return [...new Uint8Array(await crypto.subtle.encrypt({ name: 'AES-GCM', iv: new Uint8Array(12) }, key, new TextEncoder().encode('between us')))]
  }, resource.currentKeyUri)
  const opened = await bob.do(async ([uri, text]) => {
    const { key } = await window.sotto.account.keys.key(uri)
    return new TextDecoder().decode(await crypto.subtle.decrypt({ name: 'AES-GCM', iv: new Uint8Array(12) }, key, new Uint8Array(text)))
  }, [resource.currentKeyUri, sealed])
  assert.equal(opened, 'between us')
})

test('and by nobody else', { timeout: 300_000 }, async () => {
  const mallory = await open(cr, 'Mallory', '/')
  await mallory.page.goto(server.url + invitations.mallory.replace('#', '?lang=en#'))
  await fill(mallory, { name: 'Mallory', password })
  await signedIn(mallory, 'Mallory')
  assert.equal(await keys(mallory, 'key', resource.currentKeyUri), 'forbidden')
  const bobs = resource.authorizations.find((a) => a.role === 'participant')
  await keys(alice, 'deauthorize', bobs.uri)
  assert.equal(await keys(bob, 'key', resource.currentKeyUri), 'forbidden')
  await mallory.close()
})

test('tokens that were changed, are for the other side, or were taken from another browser open nothing', { timeout: 300_000 }, async () => {
  // What the browser keeps, as somebody who has its disk would change it; returns what was there.
  const plant = (p, tokens) => p.do(async (set) => {
    const done = (r) => new Promise((resolve, reject) => { r.onsuccess = () => resolve(r.result); r.onerror = () => reject(r.error) })
    const database = await done(indexedDB.open('sotto'))
    const store = () => database.transaction('account', 'readwrite').objectStore('account')
    const record = await done(store().get('encrypted session'))
    const cipher = { name: 'AES-GCM', iv: record.iv, additionalData: new TextEncoder().encode('session') }
    const { grant, ...kept } = JSON.parse(new TextDecoder().decode(await crypto.subtle.decrypt(cipher, record.key, record.data)))
    const data = await crypto.subtle.encrypt(cipher, record.key, new TextEncoder().encode(JSON.stringify({ ...kept, grant: { ...grant, ...set } })))
    await done(store().put({ ...record, data }, 'encrypted session'))
    new BroadcastChannel('sotto-account').postMessage('')
    return grant
  }, tokens)
  const bent = (token) => token.replace(/.(?=.{40}$)/, (c) => (c === 'A' ? 'B' : 'A'))
  const opens = (p) => p.do(async () => {
    const who = await window.sotto.account.do.authorization('POST', '/api/v1/meetings')
    return (await fetch('/api/v1/meetings', { method: 'POST', body: '{}', headers: { 'content-type': 'application/json', ...who } })).status
  })
  const [first, bobs] = [await plant(alice, {}), await plant(bob, {})]
  for (const [what, kmsToken] of Object.entries({ bent: bent(first.kmsToken), 'for the appliance': first.cloudToken, 'of another browser': bobs.kmsToken })) {
    await plant(alice, { kmsToken })
    await until(`a token that is ${what} is refused by the key service, so that the page has another`, async () =>
      typeof await keys(alice, 'key', resource.currentKeyUri) === 'object' && (await plant(alice, {})).kmsToken !== kmsToken)
  }
  const own = await plant(alice, {})
  for (const [what, cloudToken] of Object.entries({ bent: bent(own.cloudToken), 'for the key service': own.kmsToken, 'of another browser': bobs.cloudToken })) {
    await plant(alice, { cloudToken })
    await until(`a token that is ${what} is refused by the appliance`, async () => await opens(alice) === 401)
  }
  await plant(alice, own)
  await until('the right one opens', async () => await opens(alice) < 300 && typeof await keys(alice, 'key', resource.currentKeyUri) === 'object')
})

test('a meeting is joined under the name of the account, and by a guest with the link', { timeout: 300_000 }, async () => {
  await alice.page.goto(`${server.url}/?lang=en`)
  await signedIn(alice, 'Alice Moreau')
  assert.equal(await alice.do(() => document.getElementById('name') === null), true)
  await alice.do(() => document.querySelector('[data-action=new]').click())
  await until('the preview', async () => (await alice.state()).screen === 'preview')
  await alice.do(() => document.querySelector('[data-action=join]').click())
  await until('Alice is in', async () => (await alice.state()).media === 'connected')
  room = new URL(alice.page.url()).pathname.split('/').pop()
  const guest = await cr.person('Guest', link(server, room, 'Guest'), small)
  await until('both are in', async () => (await alice.names()).length === 2)
  await until('the guest knows both', async () => (await guest.names()).join() === 'Alice Moreau,Guest')
  await guest.do(() => window.sotto.leave())
  await guest.close()
})

const small = { tone: 784, hue: 30, width: 320, height: 180 }
/** Waits until the elements that match a selector have these texts and badges, in any order. */
const badges = (p, selector, name, want) => until(`${p.name} shows ${want} in ${selector}`, async () => !assert.deepEqual(
  await p.do(([all, one]) => [...document.querySelectorAll(all)].map((e) => `${e.querySelector(one).textContent}: ${e.querySelector('.identity').dataset.identity}`).sort(), [selector, name]),
  want))
const tileBadges = (p, want) => badges(p, '.tile[data-participant]', '.plate-name', want)
async function shot(p, name) {
  if (!selected('identity')) return
  mkdirSync(pictures, { recursive: true })
  await p.page.screenshot({ path: join(pictures, name), animations: 'disabled' })
}

// Row ME3.
test('account holders are verified, and a guest who takes the name of one is not', { timeout: 300_000 }, async () => {
  await alice.do(() => window.sotto.panel('people'))
  const invite = new URL(await alice.do(() => new Promise((resolve) => {
    navigator.clipboard.writeText = async (text) => resolve(text)
    document.querySelector('[data-action=invite]').click()
  })))
  assert.match(invite.hash, /^#id=[\w-]{22}$/)
  // The server also tells this guest a false name for Bob.
  const renameBob = (page) => page.routeWebSocket(/\/ws$/, (ws) => ws.connectToServer().onMessage((m) => ws.send(m.replaceAll('Bob Berg', 'The Director'))))
  const guest = await cr.person('Guest', link(server, room, 'Alice Moreau', invite.hash), { ...small, prepare: renameBob })
  await bob.page.goto(`${server.url}/m/${room}?lang=en`)
  await until('Bob can join', () => bob.do(() => window.sotto?.account.state.user && window.sotto.state.screen === 'preview' && !document.querySelector('[data-action=join]').disabled))
  await bob.do(() => document.querySelector('[data-action=join]').click())
  await tileBadges(guest, ['Alice Moreau (you): ', 'Alice Moreau: verified', 'Bob Berg: verified'])
  await tileBadges(bob, ['Alice Moreau: guest', 'Alice Moreau: verified', 'Bob Berg (you): verified'])
  const aliceId = await alice.do(() => window.sotto.state.me)
  assert.equal(await guest.page.getAttribute(`.tile[data-participant="${aliceId}"] .identity`, 'aria-label'), 'Verified by localhost as Alice Moreau (alice@localhost).')
  assert.equal(await guest.page.textContent('.tile:has-text("Bob Berg") .identity'), 'Display name: The Director')

  await guest.do(() => window.sotto.panel('people'))
  await badges(guest, '.people > li', '.person-name', ['Alice Moreau (you): guest', 'Alice Moreau: verified', 'Bob Berg: verified'])
  assert.match(await guest.page.textContent('.people > li:has-text("Bob Berg")'), /bob@localhost.*Display name: The Director/)
  await shot(guest, 'identity.png')
  await guest.page.click('[data-action=encryption]')
  await badges(guest, '.key-holders li', 'bdi', ['Alice Moreau: guest', 'Alice Moreau: verified', 'Bob Berg: verified'])
  assert.match(await guest.page.textContent('.identity-service'), new RegExp(`your invite link names.*${invite.hash.slice(4)}`))
  await shot(guest, 'identity-dialog.png')
  await guest.do(() => window.sotto.leave())
  await guest.close()
  await bob.do(() => window.sotto.leave())
})

test('nobody is verified by another identity service than the link names', { timeout: 300_000, skip: unless('identity') }, async () => {
  const guest = await cr.person('Guest', link(server, room, 'Guest', `#id=${'A'.repeat(22)}`), small)
  await tileBadges(guest, ['Alice Moreau: unverified', 'Guest (you): '])
  await guest.page.click('[data-action=encryption]')
  assert.match(await guest.page.textContent('.identity-service'), /is not the one that your invite link/)
  await guest.do(() => window.sotto.leave())
  await guest.close()
})

test('the SDK verifies members from another origin', { timeout: 300_000, skip: unless('identity') }, async () => {
  const token = await alice.do(async (id) => {
    const response = await fetch(`/api/v1/meetings/${id}/token`, { method: 'POST', body: '{"name":"App"}', headers: { 'content-type': 'application/json' } })
    return (await response.json()).token
  }, room)
  const identityFingerprint = await alice.do(() => window.sotto.account.state.fingerprint)
  const app = await cr.person('App', siteOrigin, small)
  await app.do(async (options) => {
    const { join: joinMeeting } = await import(`${options.server}/sdk/v1/sotto.js`)
    window.meeting = await joinMeeting(options)
  }, { server: server.url, token, name: 'App', identityFingerprint })
  await until('the SDK has verified Alice', async () => !assert.deepEqual(
    await app.do(() => [window.meeting.encryption.identityService, window.meeting.encryption.members.map((m) => (m.identity ? { ...m.identity, account: /^u_\w+@localhost$/.test(m.identity.account) } : null))]),
    [
      { domain: 'localhost', fingerprint: identityFingerprint, basis: 'fingerprint' },
      [{ state: 'verified', name: 'Alice Moreau', email: 'alice@localhost', organization: 'localhost', account: true }, null],
    ]))
  await app.close()
})

test('no badge is shown under the policy off, which stops the verification of new participants', { timeout: 300_000, skip: unless('identity') }, async () => {
  const ownBadge = () => alice.do(() => document.querySelector('.tile.self .identity').checkVisibility())
  assert.equal(await ownBadge(), true)
  await alice.page.click('[data-action=encryption]')
  await alice.page.selectOption('#encryption-policy', 'off')
  await alice.page.click('[data-action=apply-policy]')
  await agree(alice)
  await until('the badge is hidden', async () => !await ownBadge())
})
