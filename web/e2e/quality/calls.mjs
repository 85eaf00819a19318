// A call from a sender beside the server to a viewer behind the shaped link: through Sotto, or directly.
import { execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { chromium, firefox, link, Server, until } from '../lab/index.ts'
import { serverAddress, startShapedLink } from '../lab/shapedlink.mjs'
import { describeDirectCall, installSources, readCpuLimit, startObserving } from './page.mjs'

const sentence = 'The forecast for the next quarter depends on three contracts, which we will review one after the other before we decide about hiring'
const viewport = { width: 1280, height: 720 }
const executable = '/usr/bin/chromium-headless-shell'

export async function startLab() {
  const speech = execFileSync('espeak-ng', ['--stdout', sentence]).toString('base64')
  const [server, access] = [new Server(), await startShapedLink()]
  const remote = { url: `https://${serverAddress}:8443` }
  const [near, far] = await Promise.all([chromium({ executable }), chromium({ executable: access.wrap(executable) }), server.start()])
  const openRoom = () => JSON.parse(execFileSync(server.binary, ['ctl', 'conferences', 'open', '-json', '-config', server.config, '-data', server.data])).room
  const openSender = (url) => near.person('Ann', url, { viewport: { width: 320, height: 240 }, prepare: (page) => page.addInitScript(installSources, speech) })

  async function callThroughSotto({ screen, codec, inFirefox, beforeJoin }) {
    const room = openRoom()
    const sender = await openSender(link(server, room, 'Ann', `${screen || inFirefox ? '&camera=off' : ''}${codec ? `&codec=${codec}` : ''}`))
    await until('the sender has joined', () => sender.do(() => window.sotto.state.media === 'connected'))
    await sender.do(() => { document.body.style.display = 'none' }) // its preview costs CPU time
    const browser = inFirefox ? await firefox({ executable: access.wrap('/usr/bin/firefox-esr'), debuggingPort: await access.forwardPort() }) : far
    const viewer = await browser.person('Bob', `${remote.url}/m/${room}?name=Bob&lang=en&camera=off&microphone=off`, { viewport, tone: 440 })
    await viewer.page.waitForSelector('[data-action=join]')
    await sleep(2000) // a user looks at the preview
    await beforeJoin?.()
    const joinMs = await viewer.do(async () => {
      const from = performance.now()
      void window.sotto.join()
      while (!window.sotto.pc?.getReceivers().some((r) => r.track.kind === 'audio' && r.getSynchronizationSources().length > 0)) {
        await new Promise((resolve) => setTimeout(resolve, 10))
      }
      return performance.now() - from
    })
    if (screen) await sender.do(() => window.sotto.screen(true))
    const close = () => Promise.all([sender.close(), inFirefox ? browser.close() : viewer.close()])
    return { sender, viewer, joinMs, close, selector: inFirefox ? 'none' : `.tile:not(.self)[data-kind=${screen ? 'screen' : 'person'}] video` }
  }

  async function callDirectly({ screen, codec = 'vp8' }) {
    const [sender, viewer] = await Promise.all([openSender(`${server.url}/none`), far.person('Bob', `${remote.url}/none`, { viewport })])
    const answer = await viewer.do(describeDirectCall, { offer: await sender.do(describeDirectCall, { screen, codec }) })
    await sender.do((description) => window.pc.setRemoteDescription(description), answer)
    return { sender, viewer, selector: '#direct', close: () => Promise.all([sender.close(), viewer.close()]) }
  }

  return {
    server, access, near, far, remote, openRoom,
    async call(way, options) {
      const call = await (way === 'sotto' ? callThroughSotto : callDirectly)(options)
      if (!options.inFirefox) await until('the video', () => call.viewer.do((selector) => document.querySelector(selector)?.videoWidth, call.selector))
      return call
    },
    close: () => Promise.all([near.close(), far.close()]).then(() => Promise.all([server.stop(), access.close()])),
  }
}

export const findMedian = (values) => values.toSorted((a, b) => a - b)[values.length >> 1]

/** Returns what the viewer gets while `impair` runs. Times are in seconds, and shares in percent. */
export async function observeCall({ sender, viewer, selector }, source, impair) {
  const cpuBefore = await sender.do(readCpuLimit)
  await viewer.do(startObserving, selector)
  await impair()
  const seen = await viewer.do(() => window.stopObserving())
  const drawn = await sender.do((name) => window.drawn[name], source)
  const frames = [{ at: seen.from, count: Infinity }, ...seen.frames, { at: seen.to, count: 0 }]
  const gaps = frames.slice(1).map((f, i) => (f.at - frames[i].at) / Math.max(1, f.count - frames[i].count)) // a late callback is no freeze
  // The lag is the age of the first frame that the viewer lacks.
  const lags = seen.numbers.map(({ at, number }) => Math.max(0, at - (drawn[number + 1] ?? at)) / 1000)
  const heard = [seen.from, ...seen.audio, seen.to]
  return {
    lacksCpu: await sender.do(readCpuLimit) - cpuBefore > 1,
    frozen: 100 * gaps.filter((ms) => ms > 200).reduce((sum, ms) => sum + ms, 0) / (seen.to - seen.from),
    concealed: 100 * seen.concealed,
    delay: findMedian(lags),
    lag: Math.max(...lags),
    height: findMedian(seen.frames.map((f) => f.height)),
    silence: Math.max(...heard.slice(1).map((at, i) => at - heard[i])) / 1000,
  }
}
