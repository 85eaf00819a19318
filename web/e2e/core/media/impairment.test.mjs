// Video and audio quality on an impaired link. Ann publishes a simulcast camera directly to the server. Bob's media passes, in both
// directions, through a proxy (bench/netem) that drops and queues packets according to a script and a seed. Bob's page records the time
// and size of each video frame and whether Ann's tone is audible. Cleo, the control, receives the same media on a clean link.
//
//     node run.mjs impairment.test.mjs               ten runs of each scenario
//     SOTTO_RUNS=2 node run.mjs impairment.test.mjs  two runs of each
//
// A scenario passes if at least 90 % of its runs meet its criteria. No run is repeated or discarded, so the machine must be idle. A gap
// between frames is reduced by any simultaneous gap at Cleo and by pauses of Ann's camera or Bob's page. The reports in
// out/impairment-*.html show the gaps with and without that correction.
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { chromium, link, pausesOf, pauseWithin, root, Server, until } from '../../lab/index.ts'

const address = '198.18.0.1' // as run.mjs makes it
const out = join(root, 'web/e2e/out')
const runs = Number(process.env.SOTTO_RUNS ?? 10)
assert.ok(Number.isInteger(runs) && runs > 0, 'SOTTO_RUNS must be a positive integer')
const fps = 24
const tone = 523
const lead = 4 // seconds of a good line before
const near = 'both delay=20ms' // the good line, where a scenario has no other

const scenarios = [
  {
    // The server must estimate bandwidth and choose layers for this one.
    name: 'bottleneck', title: 'a bottleneck of 300 kbit/s comes and goes', lossless: true,
    line: 'down delay=20ms rate=300k queue=300ms', lasts: 15, tail: 12, freeze: 300,
    judge(m) {
      const down = m.sizes.find((s) => s.at >= lead && s.width < m.full)
      const up = m.sizes.find((s) => s.at >= lead + this.lasts && s.width >= m.full)
      const low = m.widthAt(lead + this.lasts - 0.1) < m.full
      return {
        figures: {
          'longest freeze under it': millis(m.worst(lead, lead + this.lasts)), 'largest picture first left': seconds(down && down.at - lead),
          'largest picture again, after it cleared': low ? seconds(up && up.at - lead - this.lasts) : 'never left at its end',
        },
        held: m.worst(lead, lead + this.lasts) <= this.freeze && low && !!up && up.at - lead - this.lasts <= 10,
      }
    },
  },
  {
    name: 'bursts', title: '20 % loss in bursts for five seconds', line: 'both delay=20ms burst=20%/8', lasts: 5, tail: 6, freeze: 200,
    judge(m) {
      const end = lead + this.lasts
      const late = Math.max(0, ...m.gaps.filter((g) => g.charged > this.freeze && g.to > end).map((g) => g.to - end),
        ...m.tones.filter((x) => x.at > end && !x.found).map((x) => x.at - end))
      const heard = m.heard(lead, end)
      const rate = m.rate(end + 2, end + this.tail) / m.rate(0, lead)
      return {
        figures: {
          'tone found meanwhile': share(heard), 'recovered after': millis(late * 1000), 'longest freeze meanwhile': millis(m.worst(lead, end)),
          'pictures a second from 2 s after on, of those before': share(rate),
        },
        held: heard >= 0.5 && late <= 2 && rate > 0.8,
      }
    },
  },
  {
    // What is sent again comes 300 ms late here. The first seconds pass until the server has been told of the line.
    name: 'far', title: 'parity restores what a long line loses', good: 'both delay=150ms', line: 'both delay=150ms loss=5%', lasts: 16, tail: 1, freeze: 200,
    judge(m) {
      const [from, to] = [lead + 4, lead + this.lasts]
      const freezes = m.gaps.filter((g) => g.to > from && g.from < to && g.charged > this.freeze).length
      const grown = (key) => m.grown(key, from, to)
      const assembly = (1000 * grown('totalAssemblyTime')) / grown('framesAssembledFromMultiplePackets')
      return {
        figures: {
          'freezes over 200 ms': String(freezes), 'longest freeze': millis(m.worst(from, to)), 'a picture is whole after': millis(assembly),
          'waits in the jitter buffer': millis((1000 * grown('jitterBufferDelay')) / grown('jitterBufferEmittedCount')),
          'parity packets': String(grown('fecPacketsReceived')), 'width at the end': String(m.widthAt(to)), 'key frames asked for': String(grown('pliCount')),
        },
        held: freezes <= 1 && assembly < 30 && grown('fecPacketsReceived') > 0 && grown('pliCount') === 0,
      }
    },
  },
]

const millis = (x) => `${x.toFixed(0)} ms`
const seconds = (x) => (x === undefined ? 'never' : `${x.toFixed(1)} s`)
const share = (x) => `${(100 * x).toFixed(0)} %`

const server = new Server()
const scratch = mkdtempSync(join(tmpdir(), 'sotto-netem-'))
const pages = []
let proxy
let cr
let ann
let bob
let cleo

before(async () => {
  mkdirSync(out, { recursive: true })
  const built = spawnSync('go', ['build', '-o', scratch, './bench/netem/cmd/netem', './bench/netem/cmd/page'], { cwd: root, stdio: 'inherit' })
  assert.equal(built.status, 0, 'the proxy does not build')
  await server.start()
  proxy = await startProxy()
  cr = await chromium()
  await meet()
}, { timeout: 300_000 })

after(async () => {
  await cr?.close()
  await proxy?.stop()
  await server.stop()
  rmSync(scratch, { recursive: true })
  for (const p of pages) console.log(p)
})

for (const s of scenarios) {
  test(s.title, { timeout: 60_000 + runs * 75_000 }, async () => {
    const done = []
    for (let i = 0; i < runs; i++) {
      const seed = 1000 + i
      const m = await measure(s, seed)
      const verdict = s.judge(m)
      done.push({ seed, m, ...verdict })
      // Whatever the machine: the line was as bad as was asked, and the meeting went on.
      // A bottleneck that is respected loses nothing: that it was there is seen by the pictures that it has no room for.
      if (!s.lossless) {
        assert.ok(m.lost.down.slice(1).some((n) => n > 0), 'nothing was lost')
        assert.ok(m.heard(lead, lead + s.lasts) >= 0.5, 'the tone is gone')
        assert.ok(m.rate(lead, lead + s.lasts) > m.rate(0, lead) / 4, 'the picture stands still')
      }
      console.log(`${s.name}, seed ${seed}: ${verdict.held ? 'held' : 'did not hold'}; ${Object.entries(verdict.figures).map((f) => f.join(': ')).join('; ')}; ` +
        `before: longest freeze ${millis(m.worst(0, lead))}; as shown, with the machine's share: ${millis(m.shown)}; Cleo's longest gap: ${millis(m.control)}`)
    }
    const held = done.filter((d) => d.held).length
    const busy = done.filter((d) => d.m.control > s.freeze).length
    write(s, done, held)
    const summary = `${s.name}: ${held} of ${runs} runs met the criteria; the control had gaps over ${s.freeze} ms in ${busy}`
    console.log(summary)
    assert.ok(held >= Math.ceil(0.9 * runs), summary)
  })
}

/** Brings Ann and Bob together, and waits until Bob sees the largest picture. */
async function meet() {
  const camera = { tone, hue: 200, fps, width: 960, height: 540 }
  ann = await cr.person('Ann', `${server.url}/?lang=en`, camera)
  await ann.page.fill('input[name=name], #name, input[autocomplete=name]', 'Ann')
  await ann.page.click('[data-action=new]')
  await until('the preview', async () => (await ann.state()).screen === 'preview')
  const room = new URL(ann.page.url()).pathname.split('/').pop()
  await ann.page.goto(link(server, room, 'Ann'))
  bob = await cr.person('Bob', link(server, room, 'Bob', '&camera=off&microphone=off'), { ...camera, via: `${address} ${proxy.port}` })
  cleo = await cr.person('Cleo', link(server, room, 'Cleo', '&camera=off&microphone=off'), camera)
  for (const p of [bob, cleo]) {
    await p.seesAndHears([ann])
    await until('the largest picture', async () => (await p.received())['Ann camera'].width === camera.width)
    await p.do(watch, { name: 'Ann', tone })
  }
  await ann.do(() => { window.seen.draws = [] })
  assert.ok((await proxy.stats()).clients > 0, 'Bob does not come through the proxy')
}

async function startProxy() {
  const child = spawn(join(scratch, 'netem'), ['-listen', `${address}:0`, '-to', `${address}:8443`, '-control', '127.0.0.1:0', '-script', `0s ${near}`],
    { stdio: ['ignore', 'pipe', 'inherit'] })
  const gone = new Promise((resolve) => child.once('exit', resolve))
  const line = await new Promise((resolve, reject) => {
    let text = ''
    child.stdout.on('data', (d) => {
      text += d
      if (text.includes('\n')) resolve(JSON.parse(text))
    })
    child.once('exit', (code) => reject(new Error(`the proxy ended with ${code}`)))
    child.once('error', reject)
  })
  return {
    port: Number(line.listen.split(':').pop()),
    async stats() { return (await fetch(`${line.control}/stats`)).json() },
    async play(script, seed) {
      const reply = await fetch(`${line.control}/script?seed=${seed}`, { method: 'POST', body: script })
      assert.ok(reply.ok, await reply.text())
    },
    async stop() {
      child.kill('SIGTERM')
      await gone
    },
  }
}

/** Runs in Bob's page: notes what is shown and heard, by the clock that all pages here share. */
async function watch({ name, tone }) {
  const now = (t = performance.now()) => performance.timeOrigin + t
  const seen = Object.assign(window.seen, { frames: [], beats: [], tones: [], stats: [] })
  const who = window.sotto.roster.find((p) => p.name === name).id
  const video = document.querySelector(`.tile[data-participant="${who}"][data-kind="person"] video`)
  const shown = (_, f) => {
    seen.frames.push([now(f.presentationTime), f.presentedFrames, f.width])
    video.requestVideoFrameCallback(shown)
  }
  video.requestVideoFrameCallback(shown)

  const slots = Object.values(window.sotto.slots).filter((s) => s.participant === who)
  const track = (source) => { const s = slots.find((x) => x.source === source).receiver; return s.track ?? s }
  const ears = new AudioContext()
  await ears.resume()
  const analyser = ears.createAnalyser()
  analyser.fftSize = 2048
  analyser.smoothingTimeConstant = 0
  ears.createMediaStreamSource(new MediaStream([track('microphone')])).connect(analyser)
  const bins = new Float32Array(analyser.frequencyBinCount)
  const width = ears.sampleRate / analyser.fftSize
  setInterval(() => {
    analyser.getFloatFrequencyData(bins)
    let best = 1
    for (let i = 2; i < bins.length; i++) if (bins[i] > bins[best]) best = i
    seen.tones.push([now(), bins[best] > -60 && Math.abs(best * width - tone) <= 1.5 * width])
  }, 50)
  setInterval(() => seen.beats.push(now()), 20)
  setInterval(async () => {
    const at = now()
    const out = { at }
    for (const r of window.sotto.pc.getReceivers()) {
      if (r.track !== track('camera') && r.track !== track('microphone')) continue
      for (const s of (await r.getStats()).values()) {
        if (s.type !== 'inbound-rtp') continue
        const keys = ['bytesReceived', 'packetsReceived', 'packetsLost', 'framesDecoded', 'freezeCount', 'totalFreezesDuration', 'nackCount', 'pliCount',
          'keyFramesDecoded', 'concealedSamples', 'totalSamplesReceived', 'retransmittedPacketsReceived', 'fecPacketsReceived', 'totalAssemblyTime',
          'framesAssembledFromMultiplePackets', 'jitterBufferDelay', 'jitterBufferEmittedCount']
        out[s.kind] = Object.fromEntries(keys.filter((k) => k in s).map((k) => [k, s[k]]))
      }
    }
    seen.stats.push(out)
  }, 250)
}

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

/** Plays a scenario once, and returns what was measured, in seconds from its beginning. */
async function measure(s, seed) {
  // What a run before has left is over: a second of pictures, the largest, nearly as many as Ann shows.
  await until('the line is good', () => bob.do(([full, n]) => {
    const from = performance.timeOrigin + performance.now() - 1000
    const last = window.seen.frames.filter((f) => f[0] > from)
    return last.length > n && last.at(-1)[2] === full
  }, [ann.width, fps / 2]))
  const lasts = lead + s.lasts + s.tail
  for (const p of [ann, bob, cleo]) await p.do(() => { for (const v of Object.values(window.seen)) if (Array.isArray(v)) v.length = 0 })
  const before = await proxy.stats()
  const began = Date.now()
  const good = s.good ?? near
  await proxy.play(`0s ${good}; ${lead}s ${good}; ${lead}s ${s.line}; ${lead + s.lasts}s ${good}`, seed)
  await sleep(lasts * 1000)
  const [draws, seen, control, after] = await Promise.all([ann.do(() => window.seen.draws), bob.do(() => window.seen), cleo.do(() => window.seen), proxy.stats()])
  const at = (t) => (t - began) / 1000

  const between = (frames) => frames.slice(1).map(([to, n, width], i) => {
    const [from, m] = frames[i]
    return { from, to, width, ms: (to - from) / Math.max(1, n - m) } // where the page was told late, it showed others meanwhile
  })
  const nominal = 1000 / fps
  const elsewhere = between(control.frames)
  const pauses = [
    ...pausesOf(draws, nominal, 400), ...pausesOf(seen.beats, 20),
    ...elsewhere.filter((g) => g.ms > 2 * nominal).map((g) => ({ from: g.from - 100, to: g.to + 100, ms: g.ms - nominal })),
  ]
  const gaps = between(seen.frames).map(({ from, to, width, ms }) => {
    return { from: at(from), to: at(to), shown: ms, charged: ms - pauseWithin(pauses, from, to), width }
  })
  // The last picture stays until the end of the measurement.
  const last = seen.frames.at(-1)?.[0] ?? began
  const left = Math.max(0, began + lasts * 1000 - last) // or one came after that, before it was read
  gaps.push({ from: at(last), to: Math.max(lasts, at(last)), shown: left, charged: left, width: 0 })
  const tones = seen.tones.map(([t, found]) => ({ at: at(t), found }))
  const full = seen.frames[0]?.[2] ?? 0
  const within = (list, from, to) => list.filter((x) => x.at >= from && x.at < to)
  const frames = gaps.slice(0, -1).map((g) => ({ at: g.to, width: g.width }))
  const first = Math.floor((before.elapsed - before.down.first) / before.down.interval)
  return {
    lasts, gaps, tones, full, frames,
    sizes: frames.filter((f, i) => i === 0 || f.width !== frames[i - 1].width),
    stats: seen.stats.map((x) => ({ ...x, at: at(x.at) })),
    line: after.down.series.slice(first).map((x, i) => ({ at: (i * after.down.interval) / 1e9, ...x })),
    interval: after.down.interval / 1e9,
    queueMax: Math.max(...after.down.series.slice(first).map((x) => x.queue)) / 1e6,
    lost: Object.fromEntries(['up', 'down'].map((d) => [d, ['packets', 'lost', 'lost_burst', 'dropped'].map((k) => after[d][k] - before[d][k])])),
    control: Math.max(0, ...elsewhere.map((g) => g.ms)), // of Cleo's gaps
    shown: Math.max(0, ...gaps.filter((g) => g.to > lead && g.from < lead + s.lasts).map((g) => g.shown)),
    /** The longest gap that overlaps a time. */
    worst: (from, to) => Math.max(0, ...gaps.filter((g) => g.to > from && g.from < to).map((g) => g.charged)),
    /** By how much one of Chromium's counters for the picture has grown in a time. */
    grown(key, from, to) {
      const x = within(this.stats, from, to).filter((y) => y.video)
      return (x.at(-1)?.video[key] ?? 0) - (x[0]?.video[key] ?? 0)
    },
    widthAt: (t) => frames.findLast((f) => f.at <= t)?.width ?? 0,
    heard: (from, to) => { const x = within(tones, from, to); return x.filter((y) => y.found).length / Math.max(1, x.length) },
    rate: (from, to) => within(frames, from, to).length / (to - from),
  }
}

/** Writes the report of a scenario. */
function write(s, done, held) {
  const charts = done.flatMap(({ seed, m, held: ok }) => {
    const title = (what) => `Seed ${seed}, ${ok ? 'held' : 'did not hold'}: ${what}`
    const points = (list, y) => list.map((x) => ({ X: x.at, Y: y(x) }))
    const smooth = (key) => m.line.map((x, i) => ({
      X: x.at, Y: (m.line.slice(Math.max(0, i - 4), i + 1).reduce((sum, v) => sum + v[key], 0) * 8) / 1000 / (m.interval * Math.min(5, i + 1)),
    }))
    const X = 'seconds'
    return [
      { Title: title('rate towards Bob, over half a second'), X, Y: 'kbit/s', Series: [{ Name: 'came to the line', Points: smooth('in') }, { Name: 'arrived', Points: smooth('out') }] },
      { Title: title('waiting for the line'), X, Y: 'ms', Series: [{ Name: 'longest wait', Points: points(m.line, (x) => x.queue / 1e6) }] },
      { Title: title('width of the picture'), X, Y: 'pixels', Series: [{ Name: 'width', Points: points(m.frames, (x) => x.width) }] },
      {
        Title: title('time between pictures'), X, Y: 'ms',
        Series: [{ Name: 'as shown', Points: m.gaps.map((g) => ({ X: g.to, Y: g.shown })) }, { Name: 'charged to the line', Points: m.gaps.map((g) => ({ X: g.to, Y: Math.max(0, g.charged) })) }],
      },
      {
        Title: title('tone heard, of ten looks'), X, Y: '', Series: [{
          Name: 'heard', Points: m.tones.map((x, i) => ({ X: x.at, Y: m.tones.slice(Math.max(0, i - 9), i + 1).filter((y) => y.found).length })),
        }],
      },
    ]
  })
  const figures = [{ Name: `of ${done.length} runs held`, Value: String(held), Main: true }]
  for (const { seed, m, held: ok, figures: list } of done) {
    figures.push({ Name: `Seed ${seed}`, Value: ok ? 'held' : 'did not hold' })
    for (const [Name, Value] of Object.entries(list)) figures.push({ Name: `${seed}: ${Name}`, Value })
    figures.push({ Name: `${seed}: longest freeze before`, Value: millis(m.worst(0, lead)) }, { Name: `${seed}: longest gap meanwhile as shown, with the machine's share`, Value: millis(m.shown) },
      { Name: `${seed}: longest gap at Cleo, on a good line`, Value: millis(m.control) },
      { Name: `${seed}: longest wait for the line`, Value: millis(m.queueMax) })
    for (const d of ['down', 'up']) {
      const [packets, lost, burst, dropped] = m.lost[d]
      figures.push({ Name: `${seed}: packets ${d}`, Value: `${packets}, of them lost ${lost + burst}, dropped by the queue ${dropped}` })
    }
    if (m.stats.some((x) => x.video)) {
      const grown = (key) => m.grown(key, -Infinity, Infinity)
      figures.push({
        Name: `${seed}: Chromium's own count`,
        Value: `decoded ${grown('framesDecoded')}, shown ${m.frames.length}, freezes ${grown('freezeCount')}, NACKs ${grown('nackCount')}, PLIs ${grown('pliCount')}, key frames ${grown('keyFramesDecoded')}, repaired ${grown('retransmittedPacketsReceived')}`,
      })
    }
  }
  const page = {
    Title: `Through a bad line: ${s.title}`, Charts: charts, Figures: figures,
    Lead: `Bob's line, ${lead} s good, then ${s.lasts} s "${s.line}", then ${s.tail} s good; ${held} of ${done.length} runs held.`,
    Notes: [
      `Chromium at both ends, 960x540 at 24 pictures a second in three simulcast layers; the good line is "${s.good ?? near}".`,
      'A gap that goes along with one of a receiver on a good line, or with a pause of the camera or of the page, is charged to the line as far as it is longer.',
    ],
  }
  const html = spawnSync(join(scratch, 'page'), { input: JSON.stringify(page), maxBuffer: 1 << 28 })
  assert.equal(html.status, 0, String(html.stderr))
  const file = join(out, `impairment-${s.name}.html`)
  writeFileSync(file, html.stdout)
  pages.push(`the runs of "${s.title}" are in ${file}`)
}
