// A lone presenter reloads the page: the meeting waits, with its recording, chat and polls.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { approveConnector } from '../core/e2ee/approval.mjs'
import { chromium, Server, until } from '../lab/index.ts'
import { call, openList, play, seek } from './library.mjs'
import { Device } from '../messaging/messaging.mjs'
import { createPoll, expectVotes, vote } from '../core/meetings/polls.mjs'

const server = new Server('[recording]\nenabled = true\n')
const options = { timeout: 500_000 }
let browser

before(async () => {
  ;[browser] = await Promise.all([chromium(), server.start()])
  await approveConnector(server, 'recorder', join(server.data, 'recorder/service.key'))
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

test('an encrypted meeting outlasts the reload of its only participant', options, async () => {
  const host = await Device.open(browser, server, 'Ann Moreau', '/', { width: 320, height: 180 })
  await host.claim(server)
  const { page } = host
  const { room } = await call(page, 'POST', '/api/v1/schedule', { title: 'Talk', start: new Date(Date.now() + 3600_000).toISOString().slice(0, 16), timeZone: 'UTC', minutes: 30 })
  const readState = () => page.evaluate(() => window.sotto.state)
  const enter = async () => {
    await page.click('[data-action=join]')
    await until('the meeting is encrypted', async () => (await readState()).encryption.mode === 'encrypted')
  }
  const toggleRecording = async (active) => {
    await page.click('.controls [data-action=more]')
    await page.click('.menu [data-action=record]')
    await until(`the recording is ${active ? 'on' : 'off'}`, async () => (await readState()).recording.active === active)
  }
  await page.goto(`${server.url}/m/${room}`)
  await enter()
  await page.evaluate(() => window.sotto.chat('the agenda'))
  await createPoll(page, 'Lunch?', ['Yes', 'No'])
  await vote(page, 'Lunch?', 'Yes')
  await toggleRecording(true)
  const { since } = (await readState()).recording
  await pause(3000)

  page.on('dialog', (dialog) => dialog.accept())
  await page.reload()
  await enter()
  await until('the message is back', async () => JSON.stringify((await readState()).chat).includes('the agenda'))
  await expectVotes(page, 'Lunch?', [1, 0])
  await until('the recorder has the keys again', async () => (await readState()).encryption.members.some((m) => m.connector?.kind === 'recorder'))
  await pause(6000)
  const { recording, encryption } = await readState()
  assert.deepEqual([recording.active, recording.since, encryption.alarms], [true, since, []])
  assert.deepEqual(await page.evaluate(() => Object.keys(sessionStorage).filter((key) => key.startsWith('sotto.vacancy'))), [])
  const recorded = (Date.now() - since) / 1000
  await toggleRecording(false)

  const listEntries = async () => (await call(page, 'POST', '/api/v1/library', {})).entries
  await until('the video is ready', async () => (await listEntries())[0].state === 'ready', 300_000)
  assert.equal((await listEntries()).length, 1)
  await page.evaluate(() => window.sotto.leave())
  await page.goto(server.url)
  await openList(page)
  await play(page, '[data-state]')
  for (const time of [2, recorded - 2]) { // the made-up camera has a blue wall
    const { wall: [red, , blue] } = await seek(page, time)
    assert.ok(blue > red + 10, `no video at ${time} s of ${recorded}`)
  }
})
