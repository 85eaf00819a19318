// The sidebar with many spaces. The timing suite has 1000, and measures how long it takes to render and to start.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { Server, until } from '../lab/index.ts'
import { awaitCached, awaitServiceWorker, startTrustingChromium } from './offline.mjs'
import { openDevice } from './spaces.mjs'
import { selected, unless } from '../suites.mjs'

const server = new Server('[messaging]\nwrites_per_second = 1000\n')
const options = { timeout: 240_000 }
const count = selected('timing') ? 1000 : 100
let browser
let alice

before(async () => {
  ;[browser] = await Promise.all([startTrustingChromium(), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  await alice.page.evaluate(async (total) => {
    const { account } = window.sotto
    const [path, sender] = ['/api/v1/messaging/spaces', await account.do.accountName()]
    let refused = null
    for (let i = 1; i <= total; i++) {
      const { uri, currentKeyUri } = await account.keys.createResource({ count: 1 })
      const title = await account.remote('keyring').seal({ purpose: 'title', resource: uri, key: currentKeyUri, sender }, { text: `Space ${i}.` })
      const send = async () => fetch(path, {
        method: 'POST', body: JSON.stringify({ id: uri.slice(-36), kind: 'group', title }),
        headers: { 'content-type': 'application/json', ...await account.do.authorization('POST', path, refused) },
      })
      const response = await send()
      if (response.ok) continue
      refused = { authorization: '', nonce: response.headers.get('dpop-nonce') ?? '' }
      await send()
    }
  }, count)
  await alice.see('.msg-space', `Space ${count}.`)
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('the sidebar renders the first rows, and reaches the last by search and by scrolling', options, async () => {
  const rows = alice.page.locator('.msg-space')
  assert.equal(await rows.count(), 40)
  await alice.page.fill('#msg-search', 'Space 1.')
  await alice.page.press('#msg-search', 'Enter') // the exact match comes before the more recent ones
  await alice.see('.msg-space[aria-current=page]', 'Space 1.')
  await alice.audit()
  await alice.page.hover('.msg-spaces')
  await until('scrolling shows all spaces', async () => {
    await alice.page.mouse.wheel(0, 5000)
    return await rows.count() === count
  })
})

test('the sidebar renders within 100 ms', { ...options, skip: unless('timing') }, async (t) => {
  const times = []
  for (let i = 0; i < 9; i++) {
    await alice.click('search-messages')
    times.push(await alice.page.locator('[data-action=close-search]').evaluate(async (button) => {
      const start = performance.now()
      button.click()
      await Promise.resolve() // the render
      document.querySelector('.msg-space').getBoundingClientRect()
      return performance.now() - start
    }))
  }
  const median = times.sort((a, b) => a - b)[4]
  t.diagnostic(`render and layout with ${count} spaces: median ${median.toFixed(1)} ms`)
  assert.ok(median < 100)
})

// From the start of a reload to the frame with the spaces, a message and the composer.
test('the time until the shell is usable from its cache', { ...options, skip: unless('timing') }, async (t) => {
  await alice.openSpace(`Space ${count}.`)
  await alice.send('From the cache')
  await Promise.all([awaitCached(alice, ['From the cache', 'Space 1.', `Space ${count}.`]), awaitServiceWorker(alice)])
  await alice.page.addInitScript(() => {
    window.usableAt = (async () => {
      while (!['.msg-space', '.msg-row', '.msg-main textarea'].every((selector) => document.querySelector(selector))) await new Promise(requestAnimationFrame)
      await new Promise((resolve) => setTimeout(resolve)) // the frame is painted
      return performance.now()
    })()
  })
  for (const state of ['online', 'offline']) {
    if (state === 'offline') await server.kill()
    const times = []
    for (let i = 0; i < 5; i++) {
      await alice.page.reload()
      times.push(Math.round(await alice.page.evaluate(() => window.usableAt)))
    }
    assert.equal(await alice.page.locator('.msg-text').last().textContent(), 'From the cache')
    times.sort((a, b) => a - b)
    t.diagnostic(`usable with ${count} spaces, ${state}: median ${times[2]} ms (${times[0]}-${times[4]})`)
  }
})
