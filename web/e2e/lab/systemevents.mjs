// @ts-check
// Imitates what a phone and its input method do to a page.

/** @typedef {import('playwright-core').Page} Page */

/** In the page: lets `actAsSystem` mute the tracks that are captured from now on. */
export function interceptCapture() {
  const match = matchMedia
  window.matchMedia = (query) => match(query === '(pointer: coarse)' && window.event?.type === 'visibilitychange' ? 'all' : query)
  const capture = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices)
  navigator.mediaDevices.getUserMedia = async (constraints) => {
    const stream = await capture(constraints)
    for (const track of stream.getTracks()) {
      for (const type of ['mute', 'unmute']) {
        addEventListener(type, () => {
          track.enabled = type === 'unmute'
          Object.defineProperty(track, 'muted', { value: type === 'mute', configurable: true }).dispatchEvent(new Event(type))
        })
      }
    }
    return stream
  }
}

/** @param {Page} page @param {('mute' | 'unmute' | 'hide' | 'show')[]} steps */
export const actAsSystem = (page, ...steps) => page.evaluate((all) => all.forEach((step) => {
  if (step.endsWith('mute')) dispatchEvent(new Event(step))
  else Object.defineProperty(document, 'hidden', { value: step === 'hide', configurable: true }).dispatchEvent(new Event('visibilitychange'))
}), steps)

/**
 * Sends the key with which Safari ends a conversion: it has the code 229, and `isComposing` is false.
 * Returns whether the page has left the key to the input method.
 * @type {(device: { page: Page }, selector: string, key: string) => Promise<boolean>}
 */
export const endConversion = ({ page }, selector, key) =>
  page.locator(selector).evaluate((field, name) => field.dispatchEvent(new KeyboardEvent('keydown', { key: name, keyCode: 229, bubbles: true, cancelable: true })), key)
