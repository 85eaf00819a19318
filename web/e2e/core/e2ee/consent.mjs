// Answers the consent dialog as a user does, in Playwright and in Puppeteer. Each helper takes persons or pages.
import { until } from '../../lab/index.ts'

export const consentDialog = 'dialog[data-dialog=consent][open]'

async function answer(who, action) {
  const page = who.page ?? who
  const button = `${consentDialog} [data-action=consent-${action}]:enabled`
  await until(`${who.name ?? 'the page'} is asked for consent`, () => page.evaluate((selector) => document.querySelector(selector) !== null, button))
  await page.click(button, { timeout: 30_000 })
}

/** Waits for the dialog, or for a host's confirmation of a fallback, and agrees. */
export const agree = (...people) => Promise.all(people.map((who) => answer(who, 'agree')))

/** Waits for the dialog and stays without sending, or cancels. */
export const decline = (...people) => Promise.all(people.map((who) => answer(who, 'decline')))

/** Reports whether the dialog is open. */
export const isAsked = (who) => (who.page ?? who).evaluate((selector) => document.querySelector(selector) !== null, consentDialog)

/** Runs in the page: makes the browser one that cannot encrypt. */
export const withoutTransforms = () => { delete window.RTCRtpScriptTransform; delete RTCRtpSender.prototype.createEncodedStreams }

/** The media packets that have reached the node. The browser's own count of video includes the old packets with which it probes the path. */
export async function countPackets(server, room, me) {
  const { participants } = await server.get(`/admin/v1/conferences/${room}/participants`)
  const sent = { audio: 0, video: 0 }
  for (const track of participants.find(({ id }) => id === me).tracks) {
    for (const { packets } of track.layers ?? []) sent[track.source === 'microphone' ? 'audio' : 'video'] += packets
  }
  return sent
}
