// Text that misses its field must not start the microphone, the camera or a screen share. The meeting is simulated (scene.mjs).
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { until } from '../../lab/index.ts'
import { theatre } from './scene.mjs'
import { people } from './shots.mjs'

const options = { timeout: 120_000 }
const alphabet = 'give me a b d e f i j k n o q r s t u v w x y z M V S'
let stage

before(async () => { stage = await theatre() }, options)
after(() => stage?.close())

/** Joins with everything off. `started` returns the sources that have been on since its previous call. */
async function joinMuted(t, scene = {}) {
  const page = await stage.page('/m/k3j5a-qq2mz-7xw4c-ab2de-fghi2j?name=Ann&lang=en&autojoin=1&microphone=off&camera=off', { people: people(1), ...scene })
  t.after(() => page.context().close())
  await page.waitForFunction(() => window.sotto.state.media === 'connected')
  await page.evaluate(() => {
    window.started = new Set()
    const sample = () => {
      for (const [source, { on }] of Object.entries(window.sotto.state.own)) if (on) window.started.add(source)
    }
    for (const type of ['keydown', 'keyup']) addEventListener(type, sample) // after the page's own listeners
  })
  const started = () => page.evaluate(() => {
    const sources = [...window.started].sort()
    window.started.clear()
    return sources
  })
  return { page, keyboard: page.keyboard, started }
}

async function holdSpace(keyboard) {
  await keyboard.down('Space')
  await keyboard.down('Space') // repeats
  await keyboard.up('Space')
}

async function pressCaptureShortcuts(keyboard, modifier = 'Control') {
  for (const key of ['d', 'e', 'Shift+E']) await keyboard.press(`${modifier}+${key}`)
}

test('the chat field keeps the focus after a click on Send', options, async (t) => {
  const { page, keyboard, started } = await joinMuted(t)
  await page.click('[data-action=chat]')
  await keyboard.type('Wait,')
  await page.click('[data-action=send]')
  await until('the field is empty', async () => await page.inputValue('.composer textarea') === '')
  await keyboard.type('give me')
  assert.deepEqual([await page.inputValue('.composer textarea'), await started()], ['give me', []])
})

test('typing outside a field captures nothing, and the shortcuts do', options, async (t) => {
  const { page, keyboard, started } = await joinMuted(t)
  await keyboard.type(alphabet)
  assert.deepEqual(await started(), [])
  await holdSpace(keyboard)
  assert.deepEqual([await started(), await page.evaluate(() => window.sotto.state.own.microphone.on)], [['microphone'], false])
  await keyboard.press('c') // they also work in a field
  await pressCaptureShortcuts(keyboard)
  assert.deepEqual(await started(), ['camera', 'microphone', 'screen'])
})

test('on a Mac, the shortcuts take Command and leave Control to the text field', options, async (t) => {
  const { page, keyboard, started } = await joinMuted(t)
  await page.evaluate(() => Object.defineProperty(navigator, 'platform', { value: 'MacIntel' }))
  await pressCaptureShortcuts(keyboard)
  assert.deepEqual(await started(), [])
  await pressCaptureShortcuts(keyboard, 'Meta')
  assert.deepEqual(await started(), ['camera', 'microphone', 'screen'])
})

test('no shortcut acts behind a dialog', options, async (t) => {
  const { page, keyboard, started } = await joinMuted(t)
  // Like a confirmation, it is not part of the meeting's state.
  await page.evaluate(() => {
    const dialog = document.body.appendChild(document.createElement('dialog'))
    dialog.tabIndex = -1
    dialog.showModal()
  })
  await keyboard.type(`${alphabet} h c p`)
  await holdSpace(keyboard)
  await pressCaptureShortcuts(keyboard)
  assert.deepEqual([await started(), await page.evaluate(() => [window.sotto.state.panel, window.scene.asked.some(({ type }) => type === 'hand')])], [[], ['', false]])
})

test('Space does not open the microphone while the whiteboard is shown', options, async (t) => {
  const { page, keyboard, started } = await joinMuted(t, { reply: { limits: { chatBytes: 2048, whiteboardBytes: 1 << 20 } } })
  await page.click('[data-action=more]')
  await page.click('[data-action=whiteboard]')
  await page.waitForSelector('.wb')
  await page.evaluate(() => document.activeElement.blur())
  await holdSpace(keyboard)
  await keyboard.type(alphabet)
  assert.deepEqual(await started(), [])
})
