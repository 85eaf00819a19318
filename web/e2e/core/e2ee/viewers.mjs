// What the tests of encrypted viewer links do as a host and as a viewer.
import { until } from '../../lab/index.ts'

/** Clicks "Copy viewer link" in the participant list. */
export async function clickCopyViewerLink(host) {
  await host.do(() => {
    window.copied = ''
    navigator.clipboard.writeText = async (text) => { window.copied = text }
    if (window.sotto.state.panel !== 'people') window.sotto.panel('people')
  })
  await host.page.click('[data-action=invite-more]')
  await host.page.click('[data-action=watch-link]')
}

/** Returns the copied link, at the host's own origin. */
export async function copyViewerLink(host) {
  await clickCopyViewerLink(host)
  const { pathname, hash } = new URL(await until('the link is copied', () => host.do(() => window.copied)))
  return new URL(pathname + hash, host.page.url()).href
}

export const viewerState = (viewer) => viewer.do(() => ({ ...window.sotto.state, log: window.sotto.log }))

/** The video counters of the viewer's connection. */
export const videoStats = (viewer) => viewer.do(async () => {
  const stats = [...(await window.sotto.pc.getStats()).values()].find((s) => s.type === 'inbound-rtp' && s.kind === 'video')
  return { frames: stats?.framesDecoded ?? 0, keyFrames: stats?.keyFramesDecoded ?? 0, hash: window.lab.hash(document.querySelector('video')) }
})

/** The loudest frequency of each audio track. */
export const hearTones = (viewer) => viewer.do(() => Promise.all([...document.querySelectorAll('audio')].map((audio) => window.lab.loudest(audio.srcObject))))

/** Waits until the viewer shows moving video and plays the tones of the speakers. */
export async function watches(viewer, speakers) {
  let first
  await until(`${viewer.name} sees moving video`, async () => {
    const now = await videoStats(viewer)
    if (now.frames > 0) first ??= now
    return first && now.frames > first.frames + 2 && now.hash !== first.hash
  }).catch(async (e) => { throw new Error(`${e.message} ${JSON.stringify(await viewerState(viewer))}`) })
  await until(`${viewer.name} hears ${speakers.map((s) => s.name)}`, async () => {
    const heard = await hearTones(viewer)
    return speakers.every((speaker) => heard.some((tone) => Math.abs(tone - speaker.tone) <= 12))
  })
}

export const showsText = (person, text) => until(`${person.name} reads "${text}"`, async () => (await person.do(() => document.body.innerText)).includes(text))
