// Host tokens in the browser: their storage, the reset of a room's links, and the end of access.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, pictures, Server, until } from '../../lab/index.ts'
import { readClaimCode } from '../../messaging/messaging.mjs'

const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
await once(site, 'listening')
const siteOrigin = `http://localhost:${site.address().port}`
const server = new Server(`[server]\nembedders = ["${siteOrigin}"]\n`)
const camera = { tone: 440, hue: 200, width: 160, height: 90, fps: 2 }
let cr

before(async () => {
  mkdirSync(pictures, { recursive: true })
  await server.start()
  cr = await chromium()
}, { timeout: 240_000 })

after(async () => {
  await cr?.close()
  await server.stop()
})

const click = (p, action) => p.page.click(`[data-action=${action}]:visible`)
const awaitState = (p, key, value) => until(`${p.name}: ${key} is ${value}`, async () => (await p.do((k) => window.sotto?.state[k], key)) === value)
const capture = (p, name) => p.page.screenshot({ path: join(pictures, `hostlinks-${name}.png`), animations: 'disabled' })
const post = (p, path, body = {}) => p.do(async ([url, json]) => {
  const response = await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: json })
  return { status: response.status, ...await response.json() }
}, [`/api/v1/meetings${path}`, JSON.stringify(body)])
const hasStoredTokens = (p) => p.do(async () => {
  const settle = (r) => new Promise((resolve) => r.addEventListener('success', () => resolve(r.result)))
  return (await settle((await settle(indexedDB.open('sotto'))).transaction('account').objectStore('account').getAllKeys())).includes('encrypted hosts')
})

async function joinAsHost(p, room) {
  await p.page.goto(`${server.url}/m/${room}?lang=en&name=${p.name}&camera=off&microphone=off`)
  await click(p, 'join')
  await awaitState(p, 'role', 'host')
}

async function resetLinks(p, name) {
  await p.page.waitForSelector('[data-action=reset-links]:visible')
  await capture(p, name)
  await click(p, 'reset-links')
  await p.page.waitForSelector('[data-dialog=reset-links]')
  await capture(p, `${name}-dialog`)
  await click(p, 'reset-confirm')
  await p.page.waitForSelector('[data-dialog=reset-links]', { state: 'detached' })
}

async function submit(p, fields) {
  for (const [id, value] of Object.entries(fields)) await p.page.fill(`#${id}`, value)
  await p.page.keyboard.press('Enter')
}

test('a host without an account resets the links and keeps hosting', { timeout: 400_000 }, async () => {
  const ann = await cr.person('Ann', `${server.url}/?lang=en`, camera)
  const { room, hostToken } = await post(ann, '')
  await ann.do((entry) => localStorage.setItem('sotto.hosts', JSON.stringify([entry])), [room, hostToken]) // as earlier releases do
  await ann.page.goto(`${server.url}/m/${room}?lang=ja&camera=off&microphone=off`)
  await resetLinks(ann, 'preview')
  assert.equal((await post(ann, `/${room}/token`, { hostToken })).status, 401)

  await joinAsHost(ann, room)
  await click(ann, 'people')
  await click(ann, 'invite-more')
  await resetLinks(ann, 'meeting')
  assert.doesNotMatch(await ann.do(() => JSON.stringify(localStorage)), /st1\./)
  await ann.do(() => sessionStorage.clear()) // as a restart of the browser does
  await joinAsHost(ann, room)

  const other = await post(ann, '')
  await ann.page.goto(siteOrigin)
  assert.deepEqual(await ann.do(async (options) => {
    const sdk = await import(`${options.server}/sdk/v1/sotto.js`)
    const renewed = await sdk.resetLinks(options)
    return [await sdk.resetLinks(options).catch((e) => e.code), (await sdk.resetLinks({ ...options, hostToken: renewed })).slice(0, 4)]
  }, { server: server.url, ...other }), ['unauthorized', 'st1.'])
  await ann.page.close()
})

test('those who were removed return neither by the link nor by the host link', { timeout: 400_000 }, async () => {
  const ann = await cr.person('Ann', `${server.url}/?lang=en&name=Ann&camera=off&microphone=off`, camera)
  await click(ann, 'new')
  const room = await until('the room', () => ann.do(() => window.sotto.state.room))
  await joinAsHost(ann, room)
  await ann.do(() => { navigator.clipboard.writeText = async (text) => { window.copied = text } })
  for (const action of ['people', 'invite-more', 'host-link']) await click(ann, action)
  const { hash } = new URL(await until('the host link', () => ann.do(() => window.copied)))
  const open = async (name, fragment = '') => {
    const p = await cr.person(name, `${server.url}/m/${room}?lang=en&name=${name}&camera=off&microphone=off${fragment}`, camera)
    await click(p, 'join')
    await awaitState(p, 'screen', 'meeting')
    return p
  }
  const remove = async (p) => {
    await ann.do((id) => window.sotto.moderate('remove', id), await p.do(() => window.sotto.state.me))
    await awaitState(p, 'over', 'removed')
  }
  const reload = async (p) => {
    await p.page.reload()
    await click(p, 'join')
  }
  const awaitKnocks = (count) => until(`${count} wait`, () => ann.do((n) => window.sotto.state.knocks.length === n, count))
  const [ben, cem] = [await open('Ben'), await open('Cem', hash)]
  await awaitState(cem, 'role', 'host')

  await remove(ben)
  await reload(ben)
  await awaitKnocks(1)
  await remove(cem)
  await ann.do(() => window.sotto.setDoor({ locked: true }))
  await reload(cem)
  await cem.page.getByText('locked').waitFor()
  await ann.do(() => window.sotto.setDoor({ locked: false }))
  await awaitKnocks(1)

  await click(ann, 'more')
  assert.equal(await ann.page.getAttribute('[data-action=lobby]', 'aria-checked'), 'true')
  await capture(ann, 'after-removal')
  await click(ann, 'lobby')
  await awaitState(ben, 'screen', 'meeting')

  await ann.do(() => window.sotto.setDoor({ lobby: true }))
  await ben.do(() => window.sotto.leave())
  await reload(ben)
  await awaitKnocks(1)
  await ann.do(() => sessionStorage.clear()) // without a rejoin token, too
  await joinAsHost(ann, room)
  for (const p of [ann, ben, cem]) await p.page.close()
})

test('an owner hosts on any device until that is signed out', { timeout: 400_000 }, async () => {
  const account = { email: 'alice@localhost', password: 'seven quiet geese at noon' }
  const claim = await readClaimCode(server)
  const laptop = await cr.person('Laptop', `${server.url}/sign-up?lang=en`, camera)
  await submit(laptop, { name: 'Alice Moreau', ...account })
  await submit(laptop, { code: claim })
  await click(laptop, 'new')
  const room = await until('the room', () => laptop.do(() => window.sotto.state.room))

  const phone = await cr.person('Phone', `${server.url}/sign-in?lang=en`, camera)
  await submit(phone, account)
  await awaitState(phone, 'screen', 'start')
  await joinAsHost(phone, room)
  assert.ok(await hasStoredTokens(laptop) && await hasStoredTokens(phone))

  await laptop.page.goto(`${server.url}/account?lang=en`)
  await click(laptop, 'everywhere')
  await click(laptop, 'everywhere-confirm')
  await awaitState(phone, 'over', 'removed')
  assert.match(await phone.page.innerText('.over-body'), /was signed out/)
  await capture(phone, 'signed-out')
  for (const p of [laptop, phone]) await until(`${p.name} has erased its host tokens`, async () => !await hasStoredTokens(p))
})
