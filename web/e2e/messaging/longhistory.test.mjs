// A history of 2000 unread messages. The timing suite has 10 000, and measures the cost of a new one.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../lab/index.ts'
import { connectSender } from './sender.mjs'
import { inspectScreen, openDevice } from './spaces.mjs'
import { selected, unless } from '../suites.mjs'

const server = new Server('[messaging]\nwrites_per_second = 1000\n')
const options = { timeout: 600_000 }
const count = selected('timing') ? 10_000 : 2000
const maxRows = 200
let browser
let alice
let sender

const readFocused = () => alice.page.evaluate(() => Number(document.activeElement.dataset.sequence))
const awaitInView = (selector, text) => until(`${text ?? selector} is in view`, async () => (await alice.see(selector, text)).evaluate((e) => {
  const [box, frame] = [e, e.closest('.msg-scroller')].map((element) => element.getBoundingClientRect())
  return box.top >= frame.top && box.bottom <= frame.bottom
}))

/** Scrolls until that many messages have been rendered, and checks that they have no gap and that the DOM stays small. */
async function scrollThrough(messages, pixels) {
  const { seen, span, most } = await alice.page.locator('.msg-scroller').evaluate(async (scroller, [total, step]) => {
    const sequences = new Set()
    let largest = 0
    while (sequences.size < total) {
      const rows = scroller.querySelectorAll('[data-sequence]')
      for (const row of rows) sequences.add(Number(row.dataset.sequence))
      largest = Math.max(largest, rows.length)
      scroller.scrollTop += step
      await new Promise(requestAnimationFrame)
    }
    return { seen: sequences.size, span: Math.max(...sequences) - Math.min(...sequences) + 1, most: largest }
  }, [messages, pixels])
  assert.equal(seen, span)
  assert.ok(most <= maxRows, `${most} rows`)
}

before(async () => {
  ;[browser] = await Promise.all([chromium({ devices: 1 }), server.start()])
  alice = await openDevice(browser, server, 'Alice Moreau')
  const bob = await openDevice(browser, server, 'Bob Ito', { inviter: alice })
  await bob.createGroup('Log', ['Alice'])
  await alice.openSpace('Log')
  await bob.send('The oldest')
  await bob.see('.msg-receipts', 'Alice')
  sender = await connectSender(bob)
  await Promise.all([alice.page.goto('about:blank'), bob.page.click('.shell-nav a[href="/"]')])
  await sender.send([{ text: 'The first unread' }])
  await sender.send(Array.from({ length: count }, (_, i) => ({ text: `Entry **${i}**${i % 7 ? '' : '\nwith a second line'}` })))
  await sender.send([{ text: 'The latest', quote: sender.sample }])
  await alice.page.goto(`${server.url}/messages`)
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('a space opens at its first unread message, however far back (C17)', options, async () => {
  await alice.see('.msg-space .msg-badge', '99')
  await alice.openSpace('Log')
  await awaitInView('.msg-divider.unread + .msg-row', 'The first unread')
  assert.ok(await alice.page.locator('.msg-row').count() <= maxRows)
  await inspectScreen(alice, 'first-unread')
})

test('the keyboard reaches every message in order, and both ends', options, async () => {
  const { keyboard } = alice.page
  await (await alice.row('The first unread')).focus()
  const start = await readFocused()
  for (let i = 1; i <= 130; i++) {
    await alice.page.waitForFunction((sequence) => document.querySelector(`[data-sequence="${sequence}"]`) !== null, start + i)
    await keyboard.press('ArrowDown')
    assert.equal(await readFocused(), start + i)
  }
  await scrollThrough(400, 500)
  await alice.see('.msg-scroller:focus') // the focused row is no longer rendered
  for (const [key, text] of [['End', 'The latest'], ['Home', 'The first unread'], ['End', 'The latest']]) {
    await keyboard.press(key)
    await awaitInView('.msg-row', text)
  }
})

test('a quote leads to a distant message, which stays rendered while it is selected', options, async () => {
  await (await alice.see('.msg-quote', 'The oldest')).click()
  await awaitInView('.msg-row.found:focus', 'The oldest')
  await alice.page.dblclick('.found .msg-text')
  await scrollThrough(140, 300)
  assert.equal(await alice.page.evaluate(() => String(getSelection()).trim()), 'oldest')
  await alice.click('latest')
  await awaitInView('.msg-row', 'The latest')
})

test('scrolling back renders a bounded number of rows', options, async () => {
  await scrollThrough(selected('timing') ? count : 600, -1000)
  await alice.click('latest')
  await sender.send([{ text: 'One more' }])
  await awaitInView('.msg-row', 'One more')
  assert.deepEqual(alice.errors, [])
})

// The CPU time of all main-thread tasks in the second after a message is sent, which includes marking it as read.
test('the cost of a new message after scrolling through 10 000', { ...options, skip: unless('timing') }, async (t) => {
  const devtools = await alice.page.context().newCDPSession(alice.page)
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' })
  const readTaskMs = async () => 1000 * (await devtools.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration').value
  if (await alice.page.isVisible('[data-action=mark-read]')) await alice.click('mark-read')
  await alice.page.locator('.msg-space .msg-badge').waitFor({ state: 'detached' })
  await alice.page.mouse.move(0, 0)
  const times = []
  for (let i = 0; i < 21; i++) {
    const start = await readTaskMs()
    await sender.send([{ text: `Sample ${i}.` }])
    await new Promise((resolve) => setTimeout(resolve, 1000))
    times.push(await readTaskMs() - start)
    assert.equal(await alice.page.locator('.msg-text').last().textContent(), `Sample ${i}.`)
  }
  const idleStart = await readTaskMs()
  await new Promise((resolve) => setTimeout(resolve, 5000))
  t.diagnostic(`main-thread time of an idle second, included below: ${((await readTaskMs() - idleStart) / 5).toFixed(1)} ms`)
  const mean = times.reduce((sum, time) => sum + time) / times.length
  times.sort((a, b) => a - b)
  t.diagnostic(`main-thread time of a new message: median ${times[10].toFixed(1)} ms, mean ${mean.toFixed(1)} ms, maximum ${times[20].toFixed(1)} ms`)
})
