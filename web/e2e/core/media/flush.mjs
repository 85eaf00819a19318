// Pages that exchange data messages through the SDK, for the tests of flush().
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { root, until } from '../../lab/index.ts'
import { readReleased } from '../../lab/released.mjs'

export const release = 'ce460697' // 1.3.0
const site = 'http://localhost:5183'
/** The line of the server's configuration that admits the pages. */
export const embedders = `server.embedders = ["${site}"]`

/** Serves an empty page, the SDKs, and a response that takes eight seconds. Returns a function that stops. */
export function servePages() {
  const pages = createServer((request, response) => {
    const { pathname, search } = new URL(request.url, site)
    if (pathname === '/slow') return setTimeout(() => response.end(), 8000)
    if (pathname !== '/sotto.js') return response.setHeader('content-type', 'text/html').end('<!doctype html><body>')
    const source = search ? readReleased(search.slice(1), '/sdk/sotto.js') : readFileSync(join(root, 'web/dist/sdk/sotto.js'))
    return response.setHeader('content-type', 'text/javascript').end(source)
  }).listen(new URL(site).port, '127.0.0.1')
  return () => pages.close().closeAllConnections()
}

/** Posts an empty request to a test server's API. */
export async function post(url) {
  const [response] = await once(httpsRequest(url, { method: 'POST', headers: { 'content-type': 'application/json' }, rejectUnauthorized: false }).end('{}'), 'response')
  return json(response)
}

/** Runs in the page. */
async function joinInPage({ module, topics, ...options }) {
  const sdk = await import(module)
  window.meeting = new sdk.Meeting({ ...options, data: true })
  window.received = Object.fromEntries(topics.map((topic) => [topic, []]))
  for (const topic of topics) window.meeting.data.on(topic, ({ text }) => window.received[topic].push(Number(text)))
  await window.meeting.join()
}

/** Joins with this version's SDK, or that of a release, and listens to topics. */
export async function joinWithSdk(browser, server, room, name, { topics = [], commit = '' } = {}) {
  const { token } = await post(`${server}/api/v1/meetings/${room}/token`)
  const person = await browser.person(name, site, {})
  await person.do(joinInPage, { module: `${site}/sotto.js?${commit}`, topics, server, token, name })
  await until(`${name} has the keys`, () => person.do(() => window.meeting.encryption.mode === 'encrypted'))
  return person
}

/** Sends the numbers below `count`, and flushes after every `batch` of them. */
export const sendNumbers = (sender, topic, count, { batch = count, leave = false } = {}) => sender.do(async (o) => {
  for (let i = 0; i < o.count; i++) {
    await window.meeting.data.send(o.topic, String(i))
    if ((i + 1) % o.batch === 0) await window.meeting.data.flush()
  }
  if (o.leave) window.meeting.leave()
}, { topic, count, batch, leave })

/** Waits until each receiver has exactly the numbers below `count`. */
export async function awaitNumbers(receivers, topic, count) {
  for (const receiver of receivers) {
    await until(`${receiver.name} receives ${topic}`, async () => {
      const numbers = await receiver.do((name) => window.received[name], topic)
      assert.deepEqual(numbers.toSorted((a, b) => a - b), [...Array(count).keys()])
      return true
    }, 30_000)
  }
}
