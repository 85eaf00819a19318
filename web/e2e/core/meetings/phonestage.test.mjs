// A call of two on a phone, with the browser's fake cameras and screen.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../../lab/index.ts'
import { checkScreen, joinMeeting, openPreview, phone, press } from './meetingui.mjs'

const server = new Server()
const options = { timeout: 120_000 }
let browser, host, ben

before(async () => {
  await server.start()
  browser = await chromium({ devices: '2,fps=5', more: ['--use-fake-ui-for-media-stream'] })
  host = await joinMeeting(await openPreview(browser, server, 'Ann'))
  ben = await openPreview(browser, server, 'Ben', { host, off: [], viewport: phone })
}, options)

after(async () => {
  await browser?.close()
  await server.stop()
})

const awaitCamera = (label) => until(label, () => ben.do((wanted) => window.sotto.own.camera?.label === wanted, label))

test('a button on the self-view flips the camera (C11)', options, async () => {
  await awaitCamera('fake_device_0')
  await press(ben, 'flip-camera')
  await awaitCamera('fake_device_1')
  await checkScreen(ben, 'phone-preview')
  await joinMeeting(ben)
  for (const label of ['fake_device_0', 'fake_device_1']) {
    await press(ben, 'flip-camera')
    await awaitCamera(label)
  }
})

test('an upright phone shows the whole camera of the other participant', options, async () => {
  await press(host, 'camera')
  const video = ben.page.locator('.tile.live:not(.self) video')
  assert.equal(await video.evaluate((element) => getComputedStyle(element).objectFit), 'contain')
  await checkScreen(ben, 'phone-call')
  await press(host, 'camera')
})

test('the microphone and the camera stay off after a reload (C11)', options, async () => {
  const reload = async () => {
    await ben.page.reload()
    await joinMeeting(ben)
    return ben.do(() => ['microphone', 'camera'].filter((input) => window.sotto.state.own[input].on || window.sotto.own[input]))
  }
  await press(ben, 'microphone', 'camera')
  await ben.page.reload()
  await ben.page.waitForSelector('.preview-stage')
  assert.deepEqual(await reload(), [])
  await until('Ann sees Ben muted', () => host.muted('Ben'))
  await press(ben, 'camera')
  assert.deepEqual(await reload(), ['camera'])
  await awaitCamera('fake_device_1')
  await press(ben, 'camera')
})

test('a shared screen fills a phone (C11)', options, async () => {
  const awaitFilled = () => until('the screen covers two thirds of the display', async () => {
    const { x, y, width, height } = await ben.page.locator('.tile.screen.live video').boundingBox()
    const display = ben.page.viewportSize()
    assert.ok(width * height > display.width * display.height * 2 / 3, `${width}x${height}`)
    return x >= 0 && y >= 0 && x + width <= display.width && y + height <= display.height
  }, 20_000)
  await press(host, 'screen')
  await ben.page.waitForSelector('.tile.screen.live')
  await checkScreen(ben, 'phone-share')
  assert.ok((await ben.page.locator('.tile.self').boundingBox()).height < 100)
  await press(ben, 'rotate-share')
  await awaitFilled()
  await checkScreen(ben, 'phone-share-rotated')
  await ben.page.setViewportSize({ width: phone.height, height: phone.width })
  await ben.page.waitForSelector('.tile.rotated', { state: 'detached' })
  await awaitFilled()
  await checkScreen(ben, 'phone-share-sideways')
})
