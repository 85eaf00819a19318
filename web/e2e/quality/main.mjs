// `make quality`: compares the encrypted web client with a direct call between two Chromiums, over the same
// seeded links. docs/reference/benchmarks.md describes the method.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { root } from '../lab/index.ts'
import { findMedian, observeCall, startLab } from './calls.mjs'
import { drawChart } from './chart.mjs'

const { values: flags } = parseArgs({
  options: {
    runs: { type: 'string', default: '3' }, seconds: { type: 'string', default: '20' },
    only: { type: 'string', default: '' }, ways: { type: 'string', default: 'sotto,direct' },
  },
})
const maxAttempts = 3
const limitTo = (rate, bufferMs) => ({ Rates: [rate], Buffer: rate * bufferMs / 8 })
const varying = [3000, 2200, 1400, 900, 1600, 2600, 1800, 700, 500, 1100, 2000, 3500, 1500, 800, 2400]
const ofCamera = ['frozen', 'concealed', 'delay', 'height', 'dropped']
const ofScreen = ['delay', 'lag', 'height', 'concealed']

// `down` is the viewer's downlink; see test/lab/accesslink.
const scenarios = [
  { title: 'Wi-Fi with stalls of 120 ms', down: { Rates: [20_000], Jitter: 15, Stall: 120, StallPeriod: 4000 } },
  { title: '5 % loss', down: { Loss: 0.05 } },
  { title: 'Download, 200 ms buffer', down: limitTo(5000, 200), download: true },
  { title: 'Download, 700 ms buffer', down: limitTo(5000, 700), download: true },
  { title: 'Policer of 850 kbit/s', down: { Police: 850, Bucket: 30_000 } },
  { title: 'Varying rate', down: { Rates: varying, Step: 1000, Buffer: 200_000 } },
  { title: '150 kbit/s', down: limitTo(150, 300) },
  { title: 'Scrolling screen, VP8', down: limitTo(1500, 300), screen: true, codec: 'vp8', figures: ofScreen },
  { title: 'Scrolling screen, AV1', down: limitTo(1500, 300), screen: true, codec: 'av1', figures: ofScreen },
  { title: 'Firefox, 10 % loss', down: { Loss: 0.1 }, inFirefox: true, figures: ['concealed'], onlySotto: true },
  { title: 'Change of address', changeAddress: true, seconds: 15, figures: ['silence'], onlySotto: true },
  { title: 'Join at an RTT of 200 ms', joinDelay: 100, figures: ['join'], onlySotto: true },
].filter(({ title }) => new RegExp(flags.only, 'i').test(title))

const formats = {
  frozen: ['%', 0], concealed: ['%', 1], dropped: ['%', 0], height: ['lines', 0], delay: ['s', 2], lag: ['s', 1], silence: ['s', 1], join: ['s', 2],
}

async function runScenario(lab, scenario, way, Seed) {
  const { access } = lab
  const good = { Delay: 25, Seed }
  await access.shape({ Delay: scenario.joinDelay ?? good.Delay })
  const call = await lab.call(way, scenario)
  try {
    if (scenario.joinDelay) return { join: call.joinMs / 1000 }
    await sleep(way === 'sotto' ? 4000 : 8000) // until the bitrate has risen
    let counters
    const result = await observeCall(call, scenario.screen ? 'screen' : 'camera', async () => {
      await access.shape({ ...good, ...scenario.down })
      await call.sender.do(() => { window.scrolling = true })
      const stopDownload = scenario.download && await access.startDownload()
      if (scenario.changeAddress) access.changeAddress()
      await sleep(1000 * (scenario.seconds ?? Number(flags.seconds)))
      counters = await access.shape(good)
      if (stopDownload) stopDownload()
    })
    return { ...result, dropped: 100 * counters.Dropped / counters.Offered }
  } finally {
    await call.close()
  }
}

function describeRuns(runs, figures) {
  if (runs.length === 0) return 'the sender lacked CPU time in every run'
  return figures.map((name) => {
    const [values, [unit, digits]] = [runs.map((run) => run[name] ?? NaN), formats[name]]
    const spread = runs.length > 1 ? ` (${Math.min(...values).toFixed(digits)}–${Math.max(...values).toFixed(digits)})` : ''
    return `${name} ${findMedian(values).toFixed(digits)} ${unit}${spread}`
  }).join(', ')
}

const lab = await startLab()
const rows = []
try {
  for (const scenario of scenarios) {
    const { title, figures = ofCamera } = scenario
    const results = Object.fromEntries(flags.ways.split(',').filter((way) => way === 'sotto' || !scenario.onlySotto).map((way) => [way, []]))
    for (let seed = 1; seed <= Number(flags.runs); seed++) {
      for (const [way, runs] of Object.entries(results)) {
        for (let attempt = 0; attempt < maxAttempts; attempt++) {
          const result = await runScenario(lab, scenario, way, seed)
          if (!result.lacksCpu && runs.push(result)) break
          console.error(`${title}, ${way}: discarded a run whose sender lacked CPU time`)
        }
      }
    }
    for (const [way, runs] of Object.entries(results)) console.log(`${title.padEnd(32)} ${way.padEnd(6)} ${describeRuns(runs, figures)}`)
    const medians = Object.entries(results).filter(([, runs]) => runs.length > 0).map(([way, runs]) => [way, findMedian(runs.map((run) => run.frozen))])
    if (figures === ofCamera) rows.push({ title, medians: Object.fromEntries(medians) })
  }
} finally {
  await lab.close()
}
writeFileSync(join(root, 'bin/quality.svg'), drawChart(rows))
