// Helpers for the browser tests of captions. Each takes an object with a Playwright page.
import { patience, until } from '../lab/index.ts'
import { press } from '../core/meetings/meetingui.mjs'

/** Runs in the page. A browser without network access has no speech model, so this supplies the results of its SpeechRecognition. */
function simulateSpeechModel() {
  SpeechRecognition.available = async ({ processLocally }) => (processLocally ? 'available' : 'unavailable')
  SpeechRecognition.prototype.start = function (track) {
    if (this.processLocally && track.kind === 'audio' && track.readyState === 'live') window.recognition = Object.assign(this, { finished: [] })
  }
  SpeechRecognition.prototype.abort = function () {
    if (window.recognition === this) window.recognition = null
  }
}

export async function installSpeechModel({ page }) {
  await page.addInitScript(simulateSpeechModel)
  await page.evaluate(simulateSpeechModel)
}

export const isRecognizing = ({ page }) => page.evaluate(() => Boolean(window.recognition))

/** Reports whether the recognizer was running. */
export const emitResult = ({ page }, text, final = true) => page.evaluate(([transcript, isFinal]) => {
  const { recognition } = window
  if (!recognition) return false
  const results = [...recognition.finished, Object.assign([{ transcript }], { isFinal })]
  if (isFinal) recognition.finished = results
  return recognition.dispatchEvent(Object.assign(new Event('result'), { resultIndex: results.length - 1, results }))
}, [text, final])

export const speak = (...result) => until('the recognizer runs', () => emitResult(...result))

export async function captionOwnSpeech(person) {
  await press(person, 'more', 'caption-settings')
  await person.page.click('[name=own]')
  await person.page.waitForSelector('[data-speech=active]')
  await person.page.keyboard.press('Escape')
}

export const seeCaption = ({ page }, name, text) => page.locator('.captions p', { hasText: `${name}${text}` }).waitFor()

/** Lengthens the timeouts and turns animations off, for a busy machine. */
export async function prepareForLoad({ page }) {
  page.setDefaultTimeout(patience)
  await page.emulateMedia({ reducedMotion: 'reduce' })
}
