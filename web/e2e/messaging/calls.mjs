// Helpers for the browser tests of calls. Each takes a Device of messaging.mjs.
import { until } from '../lab/index.ts'

export const prompt = '[data-dialog=incoming-call]'

export const inCall = ({ name, page }, people = 1) => until(`${name} is in a call of ${people}`, () => page.evaluate((count) => {
  const { screen, encryption } = window.sotto.state
  return screen === 'meeting' && encryption.mode === 'encrypted' && encryption.members.filter((member) => !member.connector).length >= count
}, people))

export const outOfCall = ({ page }) => page.locator('.meeting').waitFor({ state: 'detached' })
export const stopsRinging = ({ page }) => page.locator(prompt).waitFor({ state: 'detached' })

/** Calls the open conversation. */
export async function startCall(device) {
  await device.click('start-meeting')
  await inCall(device)
}

export async function answerCall(device) {
  await device.click('answer-call')
  await inCall(device, 2)
}

/** Also confirms the question that a host is asked. */
export async function hangUp(device) {
  await device.click('leave')
  await until(`${device.name} has hung up`, async () => {
    if (await device.page.isVisible('[data-action=leave-confirm]')) await device.click('leave-confirm')
    return await device.page.locator('.meeting').count() === 0
  })
}

export async function writeInCall(device, text) {
  if (!await device.page.isVisible('.meeting .side textarea')) await device.click('chat')
  await device.page.fill('.meeting .side textarea', text)
  await device.page.keyboard.press('Enter')
  await device.see('.line.own', text)
}

/** Opens the thread of the latest call that has one, and waits for a text in the copy of its chat. */
export async function openCallChat(device, text) {
  await device.page.locator('.msg-main .msg-row:has([data-call]) [data-action=open-thread]').last().click()
  return device.see('.call-chat', text)
}

/** Plays the recording in the open conversation, once its video has been made. */
export async function playCallRecording(device) {
  await device.page.click('[data-action=play-recording]', { timeout: 90_000 })
  await until('the recording plays', () => device.page.$eval('[data-dialog=recording-player] video', (video) => video.currentTime > 0.3 && video.videoWidth > 0))
}

/** Counts the notes that a page plays, and its open audio contexts, through the DevTools protocol. */
export async function listenForSounds({ page }) {
  const heard = { notes: 0, playing: new Set() }
  const devtools = await page.context().newCDPSession(page)
  devtools.on('WebAudio.audioNodeCreated', ({ node }) => {
    if (!node.nodeType.startsWith('Oscillator')) return
    heard.notes++
    heard.playing.add(node.contextId)
  })
  devtools.on('WebAudio.contextChanged', ({ context }) => context.contextState === 'closed' && heard.playing.delete(context.contextId))
  await devtools.send('WebAudio.enable') // reports the nodes of earlier sounds too
  heard.notes = 0
  heard.playing.clear()
  return heard
}
