// Usage: participant.mjs SERVER ROOM TONE
//
// Joins a meeting in Chromium with a microphone that plays TONE Hz, for the Go tests of the SIP gateway. Until it is
// terminated, it prints lines of "tones " and a JSON object with the loudest frequency of each other participant by name.
// It agrees to every fallback.
import { setTimeout as pause } from 'node:timers/promises'
import { consentDialog, isAsked } from '../e2ee/consent.mjs'
import { chromium, link, until } from '../../lab/index.ts'

const [url, room, tone] = process.argv.slice(2)
const stopping = new AbortController()
process.on('SIGTERM', () => stopping.abort())

const browser = await chromium()
try {
  const viewport = { width: 480, height: 320 }
  const person = await browser.person('Browser', link({ url }, room, 'Browser'), { tone: Number(tone), hue: 200, width: 160, height: 90, fps: 1, viewport })
  await until('the page has joined', async () => (await person.names()).includes('Browser'))
  while (!stopping.signal.aborted) {
    // The call may end, and the dialog close, before the click.
    if (await isAsked(person)) await person.page.click(`${consentDialog} [data-action=consent-agree]`, { timeout: 3000 }).catch(() => undefined)
    console.log(`tones ${JSON.stringify(await person.tones())}`)
    await pause(200)
  }
} finally {
  await browser.close()
}
