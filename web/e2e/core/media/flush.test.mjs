// What flush() or Go's Close confirms reaches every receiver, in Chromium and Firefox, with this SDK and a released one.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { awaitNumbers, embedders, joinWithSdk, post, release, sendNumbers, servePages } from './flush.mjs'
import { chromium, firefox, Server, until } from '../../lab/index.ts'
import { buildProgram } from '../../lab/programs.mjs'
import { needsCommit, needsTool, toolPath } from '../../lab/require.mjs'

const server = new Server(embedders)
const options = { timeout: 300_000 }
const topics = ['busy', 'chromium', 'chromium-single', 'firefox', 'firefox-single', 'firefox128', 'firefox140', 'go', 'go-burst', 'moved', 'addressed', 'unflushed']
const browsers = {}
const receivers = []
let room
let stopPages

const joinSender = async (browser) => {
  const sender = await joinWithSdk(browser, server.url, room, 'Sender')
  await until('all are connected', async () => await server.metric('sotto_sfu_data_members') === receivers.length + 1)
  return sender
}

describe('confirmed data messages', { skip: needsCommit(release) }, () => {
  before(async () => {
    await server.start()
    stopPages = servePages()
    browsers.chromium = await chromium()
    browsers.firefox = await firefox()
    room = (await post(`${server.url}/api/v1/meetings`)).room
    for (const [name, browser] of Object.entries(browsers)) {
      for (const commit of ['', release]) receivers.push(await joinWithSdk(browser, server.url, room, `${name} ${commit}`.trim(), { topics, commit }))
    }
  }, options)

  after(async () => {
    for (const browser of Object.values(browsers)) await browser.close()
    stopPages()
    await server.stop()
  })

  test('a message arrives at a page that is busy for seconds', options, async (t) => {
    const sender = await joinSender(browsers.firefox)
    t.after(() => sender.close())
    await until('the sender has everyone\'s keys', () => sender.do(() => window.meeting.encryption.members.length === 5))
    const busy = receivers.filter(({ name }) => name.startsWith('chromium'))
    await Promise.all(busy.map((receiver) => receiver.do(() => void setTimeout(() => {
      const request = new XMLHttpRequest()
      request.open('GET', '/slow', false) // blocks the page
      request.send()
    }))))
    await sendNumbers(sender, 'busy', 1, { leave: true })
    await awaitNumbers(receivers, 'busy', 1)
  })

  for (const name of ['chromium', 'firefox']) {
    test(`messages that ${name} flushes one by one arrive`, options, async (t) => {
      const sender = await joinSender(browsers[name])
      t.after(() => sender.close())
      await sendNumbers(sender, `${name}-single`, 10, { batch: 1, leave: true })
      await awaitNumbers(receivers, `${name}-single`, 10)
    })

    test(`a burst from ${name} outlasts its sender`, options, async (t) => {
      const sender = await joinSender(browsers[name])
      t.after(() => sender.close())
      await sendNumbers(sender, name, 60, { leave: true })
      await awaitNumbers(receivers, name, 60)
    })
  }

  test('leave delivers what send has accepted, and releases the devices at once', options, async (t) => {
    const sender = await joinSender(browsers.chromium)
    t.after(() => sender.close())
    assert.deepEqual(await sender.do(async () => {
      const { meeting } = window
      const track = new AudioContext().createMediaStreamDestination().stream.getAudioTracks()[0]
      await meeting.tracks.publish('microphone', track)
      for (let i = 0; i < 60; i++) void meeting.data.send('unflushed', String(i))
      const over = new Promise((resolve) => meeting.on('over', resolve))
      meeting.leave()
      await new Promise((resolve) => setTimeout(resolve))
      return [meeting.own.microphone.on, (await over).over]
    }), [false, 'left'])
    await awaitNumbers(receivers, 'unflushed', 60)
  })

  for (const name of ['firefox128', 'firefox140']) {
    test(`bursts from ${name} outlast their sender`, { ...options, skip: needsTool(name) }, async (t) => {
      const browser = await firefox({ executable: toolPath(name) })
      t.after(() => browser.close())
      await sendNumbers(await joinSender(browser), name, 60, { batch: 20, leave: true })
      await awaitNumbers(receivers, name, 60)
    })
  }

  test('Go\'s Send and Close deliver a message and a burst', options, async () => {
    const program = join(server.data, 'notesender')
    buildProgram('./web/e2e/testdata/notesender', program)
    for (const [topic, count] of [['go', 1], ['go-burst', 60]]) {
      await promisify(execFile)(program, [server.url, room, topic, String(count)])
      await awaitNumbers(receivers, topic, count)
    }
    for (const receiver of receivers) assert.equal(await receiver.do(() => window.meeting.data.dropped), 0)
  })

  test('flush does not confirm a message that a takeover has followed, and later ones keep their recipients', options, async (t) => {
    const sender = await joinSender(browsers.chromium)
    t.after(() => sender.close())
    await sender.do(() => {
      window.moved = new Promise((resolve) => window.meeting.on('dataClosed', resolve))
      return window.meeting.data.send('unconfirmed', '')
    })
    await promisify(execFile)(server.binary, ['ctl', '-data', server.data, 'node', 'upgrade'])
    await assert.rejects(sender.do(() => window.moved.then(() => window.meeting.data.flush())), /may have lost/)
    await sendNumbers(sender, 'moved', 3)
    await awaitNumbers(receivers, 'moved', 3)

    // An addressed message reaches only its recipient, also one with the released SDK, and keeps its place.
    const ids = await Promise.all(receivers.map((receiver) => receiver.do(() => window.meeting.me)))
    const before = await server.metric('sotto_sfu_data_messages_out_total')
    await sender.do(async (recipients) => {
      for (const [i, to] of recipients.entries()) await window.meeting.data.send('addressed', String(i), { to })
      await window.meeting.data.flush()
    }, ['', ...ids, ''])
    for (const [i, receiver] of receivers.entries()) {
      await until('the last message', () => receiver.do(() => window.received.addressed.length === 3))
      assert.deepEqual(await receiver.do(() => [window.received.addressed, window.meeting.encryption.alarms]), [[0, i + 1, ids.length + 1], []])
    }
    await until('three messages for each receiver', async () => await server.metric('sotto_sfu_data_messages_out_total') === before + 3 * ids.length)
  })
})
