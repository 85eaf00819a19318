// A camera with one viewer follows that viewer's link, and stops doing so for a second one or an upgrade.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { after, before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { firefox, link, until } from '../../lab/index.ts'
import { startLab } from '../../quality/calls.mjs'
import { installSources } from '../../quality/page.mjs'
import { selected } from '../../suites.mjs'

const timeout = 300_000
const good = { Delay: 25 }
const slow = { ...good, Rates: [750], Buffer: 28_000 }
const viewport = { width: 1280, height: 720 }
const usualLayers = [[4, 80_000], [2, 350_000], [1, 1_000_000]]
let lab

before(async () => { lab = await startLab() }, { timeout })
after(() => lab?.close())

const listLayers = (sender) => sender.do(() => window.sotto.pc.getSenders().find((s) => s.track?.kind === 'video')
  .getParameters().encodings.filter((e) => e.active).map((e) => [e.scaleResolutionDownBy, e.maxBitrate]))

const awaitUsualLayers = (sender) => until('the camera has no limit', async () => {
  assert.deepEqual(await listLayers(sender), usualLayers)
  return true
})

/** Waits until the viewer has decoded a second of frames of this width. */
async function awaitWidth(viewer, width) {
  let first
  await until(`${viewer.name} gets a width of ${width}`, async () => {
    const camera = (await viewer.received())['Ann camera']
    first = camera?.width === width ? first ?? camera.frames : undefined
    assert.equal(camera?.width, width)
    return camera.frames > first + 24
  })
}

for (const name of ['Chromium', 'Firefox']) {
  test(`a camera in ${name} follows its only viewer's link`, { timeout }, async (t) => {
    const browser = name === 'Firefox' ? await firefox() : lab.near
    if (browser !== lab.near) t.after(() => browser.close())
    const room = lab.openRoom()
    const join = async (where, server, who, options) => {
      const person = await where.person(who, link(server, room, who, '&camera=off&microphone=off'), { viewport, tone: 440, ...options })
      t.after(() => person.close().catch(() => undefined))
      await until(`${who} has joined`, async () => (await person.state()).media === 'connected')
      return person
    }
    await lab.access.shape(good)
    const ann = await join(browser, lab.server, 'Ann', { viewport: { width: 320, height: 240 } })
    await ann.do(installSources, '')
    await ann.do(async () => {
      await window.sotto.camera(true)
      document.body.style.display = 'none' // the preview costs CPU time
    })
    const bob = await join(lab.far, lab.remote, 'Bob')
    await awaitWidth(bob, 960)
    await awaitUsualLayers(ann)

    await lab.access.shape(slow)
    await awaitWidth(bob, 640)
    const [lowest, , [, limit]] = await listLayers(ann)
    assert.deepEqual(lowest, usualLayers[0])
    assert.ok(limit < 750_000, `the top layer has ${limit} bit/s`)

    const cleo = await join(lab.near, lab.server, 'Cleo', { viewport: { width: 1920, height: 1080 } })
    await until('Cleo views the camera', async () => (await cleo.received())['Ann camera'])
    const viewedAt = Date.now()
    await awaitUsualLayers(ann)
    await until('Cleo gets the full size', async () => (await cleo.received())['Ann camera'].width === 960)
    const took = Date.now() - viewedAt
    t.diagnostic(`the second viewer had the full size after ${took} ms`)
    if (selected('timing')) assert.ok(took <= 2000)
    await awaitWidth(bob, 480)
    await sleep(2000)
    assert.deepEqual(await listLayers(ann), usualLayers)

    await cleo.do(() => window.sotto.leave())
    await awaitWidth(bob, 640)

    // The new process does not know the limit, so it ends it, and then finds one of its own.
    await promisify(execFile)(lab.server.binary, ['ctl', 'node', 'upgrade', '-config', lab.server.config, '-data', lab.server.data])
    await awaitUsualLayers(ann)
    await awaitWidth(bob, 640)

    await lab.access.shape(good)
    await awaitWidth(bob, 960)
    await awaitUsualLayers(ann)
  })
}
