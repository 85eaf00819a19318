// What a page spends on a call of sixteen: not among the tests that judge, run it by name.
//
//     SOTTO_SECONDS=20 node run.mjs cpu.test.mjs
//
// Fifteen people sit in one page of another browser, by the SDK, each with a camera of their own. Counted is the processor time of the whole
// browser that shows them, by /proc: what else the machine does changes how many pictures come, which is printed beside, and little else.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { chromium, link, Server, until } from '../../lab/index.ts'

const others = 15
const seconds = Number(process.env.SOTTO_SECONDS ?? 10)
const ticks = 100 // of /proc a second, on every Linux that there is
const mark = '--sotto-measured'

/** Seconds of processor time of the marked browser, by the kinds of its processes. */
function spent() {
  const all = readdirSync('/proc').filter((name) => /^\d+$/.test(name)).flatMap((pid) => {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
      const [, parent, ...fields] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
      return [{ pid, parent, time: (Number(fields[9]) + Number(fields[10])) / ticks, line: readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ') }]
    } catch {
      return [] // gone meanwhile
    }
  })
  const kinds = {}
  const ours = new Set(all.filter((p) => p.line.includes(mark) && !p.line.includes('--type=')).map((p) => p.pid))
  for (let before = -1; before !== ours.size;) {
    before = ours.size
    for (const p of all) if (ours.has(p.parent)) ours.add(p.pid)
  }
  for (const p of all.filter(({ pid }) => ours.has(pid))) {
    const kind = /--type=(\S+)/.exec(p.line)?.[1] ?? 'browser'
    kinds[kind] = (kinds[kind] ?? 0) + p.time
  }
  return kinds
}

/** Seconds that the page's own thread has spent: on its script, and on styles and layout. */
async function worked(session) {
  const { metrics } = await session.send('Performance.getMetrics')
  const of = (name) => metrics.find((m) => m.name === name)?.value ?? 0
  return { script: of('ScriptDuration'), layout: of('LayoutDuration') + of('RecalcStyleDuration') }
}

const decoded = (p) => p.do(async () => [...(await window.sotto.pc.getStats()).values()].reduce((n, s) => n + (s.type === 'inbound-rtp' ? s.framesDecoded ?? 0 : 0), 0))

test('the processor time of a call of sixteen', { timeout: 600_000 }, async (t) => {
  const server = new Server('[server]\nembedders = ["http://localhost:5180"]\n')
  await server.start()
  const crowd = await chromium()
  const measured = await chromium({ more: [mark] })
  try {
    // A browser that has just started sees the network of the tests come up, and breaks off what it loads.
    const stage = await until('the page of the others', () => crowd.person('Crowd', `${server.url}/`, { tone: 440, hue: 0, width: 320, height: 180, fps: 15 }))
    const devtools = await stage.page.context().newCDPSession(stage.page)
    await devtools.send('Page.enable')
    await devtools.send('Page.setBypassCSP', { enabled: true }) // for the SDK's worker
    await stage.page.reload()
    const room = await stage.do(async (count) => {
      const ask = async (path) => (await fetch(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' })).json()
      const { room: id } = await ask('/api/v1/meetings')
      const { join } = await import('/sdk/v1/sotto.js')
      const token = async () => (await ask(`/api/v1/meetings/${id}/token`)).token
      for (let i = 1; i <= count; i++) await join({ server: location.origin, token, name: `Guest ${i}`, camera: true })
      return id
    }, others)
    const ann = await measured.person('Ann', link(server, room, 'Ann', '&microphone=off'), { tone: 523, hue: 200, width: 1280, height: 720, fps: 30, viewport: { width: 1440, height: 900 } })
    const live = () => ann.do(() => document.querySelectorAll('.tile.live').length)
    await until('sixteen tiles', async () => (await live()) === others + 1, 120_000)

    const session = await ann.page.context().newCDPSession(ann.page)
    await session.send('Performance.enable')

    for (const [what, change] of [
      ['sixteen tiles, own camera on', () => undefined],
      ['sixteen tiles, what is behind oneself blurred', async () => {
        const listen = Worker.prototype.addEventListener // a machine that is too slow for it is to show by how much
        Worker.prototype.addEventListener = function (type, hear) { listen.call(this, type, (e) => e.data === 'slow' || hear(e)) }
        await window.sotto.blur(true)
      }],
      ['sixteen tiles, own camera off', async () => {
        await window.sotto.blur(false)
        await window.sotto.camera(false)
      }],
      ['one tile, fifteen hidden', () => window.sotto.look({ layout: 'speaker', self: 'hidden' })],
      ['the page in the background', () => {
        Object.defineProperty(document, 'visibilityState', { value: 'hidden' })
        document.dispatchEvent(new Event('visibilitychange'))
      }],
    ]) {
      await ann.do(change)
      await new Promise((resolve) => setTimeout(resolve, 5000)) // what is not wanted any more has stopped
      const [before, work, frames, from] = [spent(), await worked(session), await decoded(ann), performance.now()]
      await new Promise((resolve) => setTimeout(resolve, seconds * 1000))
      const [now, done, took] = [spent(), await worked(session), (performance.now() - from) / 1000]
      const share = Object.fromEntries(Object.keys(now).map((kind) => [kind, Math.round((100 * (now[kind] - (before[kind] ?? 0))) / took)]).filter(([, n]) => n > 0))
      const percent = (time) => `${((100 * time) / took).toFixed(1)} %`
      const total = Object.values(share).reduce((a, b) => a + b, 0)
      const rate = Math.round(((await decoded(ann)) - frames) / took)
      t.diagnostic(`${what}: ${total} % of a core (${Object.entries(share).map(([kind, n]) => `${kind} ${n}`).join(', ')}), ${rate} pictures a second; of it script ${percent(done.script - work.script)}, layout ${percent(done.layout - work.layout)}`)
      assert.ok(what.startsWith('sixteen') ? rate > others : rate < 60, `${what}: ${rate} pictures a second`)
    }
  } finally {
    await Promise.all([crowd.close(), measured.close()])
    await server.stop()
  }
})
