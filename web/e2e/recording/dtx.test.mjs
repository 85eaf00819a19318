// @ts-check
// An encrypted meeting of Chromium and Firefox with Opus DTX, on a node that polls at its longest interval.
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { approveConnector, officerFlags, runKms } from '../core/e2ee/approval.mjs'
import { chromium, firefox, link, sameSecurityCode, Server, until } from '../lab/index.ts'
import { joinMeeting, openPreview } from '../core/meetings/meetingui.mjs'
import { startPulseAudio } from '../lab/pulseaudio.mjs'
import { needsTool } from '../lab/require.mjs'

/**
 * @typedef {import('../lab/index.ts').Person & { name: string, page: import('playwright-core').Page }} Person
 * @typedef {{ name: string, kind: string, sync: string, offset_seconds: number, files: { name: string, offset_seconds: number }[] }} Track
 * @typedef {Awaited<ReturnType<typeof readStats>>} Stats
 */

process.env.SOTTO_TEST_POLL_INTERVAL = '10ms'
const server = new Server('[recording]\nenabled = true\n')
const timeout = 240_000
const width = 960
const periodSeconds = 5
const periods = 5

/**
 * Runs in the page. It publishes a microphone that repeats a phrase over faint noise, and a camera whose corner turns white as the phrase starts.
 * @param {{ wav: string, width: number, periodSeconds: number }} options
 */
async function publishTalker({ wav, width, periodSeconds }) {
  const audio = new AudioContext()
  const phrase = (await audio.decodeAudioData(Uint8Array.from(atob(wav), (c) => c.charCodeAt(0)).buffer)).getChannelData(0)
  const onset = phrase.findIndex((sample) => Math.abs(sample) > 0.03)
  const buffer = audio.createBuffer(1, periodSeconds * audio.sampleRate, audio.sampleRate)
  buffer.copyToChannel(Float32Array.from({ length: buffer.length }, (_, i) => (phrase[onset + i] ?? 0) + (Math.random() - 0.5) / 1000), 0)
  const [source, microphone] = [new AudioBufferSourceNode(audio, { buffer, loop: true }), audio.createMediaStreamDestination()]
  source.connect(microphone)
  await audio.resume()
  const startAt = audio.currentTime + 0.5
  source.start(startAt)

  const canvas = Object.assign(document.createElement('canvas'), { width, height: width * 9 / 16 })
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'))
  setInterval(() => {
    for (let i = 0; i < 40; i++) { // enough change for frames of several packets
      context.fillStyle = `hsl(${360 * Math.random()} 60% 50%)`
      context.fillRect(canvas.width * Math.random(), canvas.height * Math.random(), 30, 30)
    }
    context.fillStyle = (audio.currentTime - startAt) % periodSeconds < 1 ? 'white' : 'black'
    context.fillRect(0, 0, canvas.width / 8, canvas.height / 8)
  }, 100)
  document.body.style.opacity = '0' // rendering without a GPU would starve the encoders
  navigator.mediaDevices.getUserMedia = async (constraints) => (constraints?.audio ? microphone.stream : canvas.captureStream())
  await window.sotto.microphone(true)
  await window.sotto.camera(true)
}

/** Runs in the page. A busy CPU then lowers the frame rate, so that only a lack of bandwidth lowers the resolution. */
async function maintainResolution() {
  const sender = window.sotto.pc?.getSenders().find(({ track }) => track?.kind === 'video')
  await sender?.setParameters({ ...sender.getParameters(), degradationPreference: 'maintain-resolution' })
  return sender !== undefined
}

/** Runs in the page. It shares a screen whose audio is a scale that drops by 30 dB after a second. */
async function shareMusic() {
  const audio = new AudioContext()
  const [note, volume, output] = [new OscillatorNode(audio, { type: 'triangle' }), new GainNode(audio, { gain: 0.3 }), audio.createMediaStreamDestination()]
  note.connect(volume).connect(output)
  await audio.resume()
  note.start()
  const canvas = document.createElement('canvas')
  canvas.getContext('2d')
  navigator.mediaDevices.getDisplayMedia = async () => new MediaStream([...canvas.captureStream().getTracks(), ...output.stream.getTracks()])
  await window.sotto.screen(true)
  for (let i = 0; i < 200; i++) note.frequency.setValueAtTime(440 * 2 ** (i % 12 / 12), audio.currentTime + i / 2)
  volume.gain.setValueAtTime(0.01, audio.currentTime + 1)
}

/** Runs in the page. Only Chromium reports its bandwidth estimate. */
async function readStats() {
  /** @type {Record<string, unknown>[]} */
  const stats = [...(await window.sotto.pc?.getStats())?.values() ?? []]
  /** @type {(type: string, kind: string | undefined, field: string) => number} */
  const sum = (type, kind, field) => stats.filter((s) => s.type === type && s.kind === kind).reduce((total, s) => total + Number(s[field] ?? 0), 0)
  const screenMid = window.sotto.pc?.getTransceivers().find(({ sender }) => sender.track && sender.track === window.sotto.own['screen-audio'])?.mid
  return {
    seconds: performance.now() / 1000,
    audioSent: sum('outbound-rtp', 'audio', 'packetsSent'),
    screenAudioSent: Number(stats.find((s) => s.type === 'outbound-rtp' && s.mid === screenMid)?.packetsSent),
    audioLost: sum('inbound-rtp', 'audio', 'packetsLost'),
    audioEnergy: sum('inbound-rtp', 'audio', 'totalAudioEnergy'),
    width: sum('inbound-rtp', 'video', 'frameWidth'),
    frames: sum('inbound-rtp', 'video', 'framesDecoded'),
    videoBytes: sum('inbound-rtp', 'video', 'bytesReceived'),
    estimate: sum('candidate-pair', undefined, 'availableOutgoingBitrate'),
  }
}

/** @type {(person: Person, seconds: number) => Promise<Stats[]>} */
async function sampleEachSecond(person, seconds) {
  const samples = [await person.do(readStats)]
  while (samples.length <= seconds) samples.push(await sleep(1000).then(() => person.do(readStats)))
  return samples
}

/** @type {(samples: Stats[], field: keyof Stats) => number} */
function measureRate(samples, field) {
  const [first, last] = [samples[0], samples.at(-1)]
  assert.ok(first && last)
  return (last[field] - first[field]) / (last.seconds - first.seconds)
}

/** @type {(directory: string) => { state: string, tracks: Track[] }} */
const readManifest = (directory) => JSON.parse(readFileSync(join(directory, 'manifest.json'), 'utf8'))

/**
 * Returns the times in a recording at which a track's phrases or flashes start.
 * @type {(directory: string, track: Track) => number[]}
 */
function findOnsets(directory, track) {
  const filter = track.kind === 'audio' ? ['-af', 'silencedetect=n=-30dB:d=1,ametadata=print'] : ['-vf', 'crop=iw/10:ih/10:0:0,blackdetect=pix_th=0.4,metadata=print']
  return track.files.flatMap((file) => {
    const { status, stderr } = spawnSync('ffmpeg', ['-copyts', '-i', join(directory, file.name), ...filter, '-f', 'null', '-'], { encoding: 'utf8' })
    assert.equal(status, 0, stderr)
    return [...stderr.matchAll(/lavfi\.(?:silence|black)_end=([\d.]+)/g)].map(([, at]) => track.offset_seconds + file.offset_seconds + Number(at))
  })
}

/** @type {(recording: string, directory: string) => void} */
function exportRecording(recording, directory) {
  const [keyFile, officers] = [`--key-file=${join(server.data, 'legal.key')}`, officerFlags(server)]
  const key = /agree \S+ (\S+)/.exec(runKms(server, 'services', 'add', 'legal', '--type=ediscovery', keyFile, officers[0]))?.[1]
  runKms(server, 'services', 'agree', 'legal', key, officers[1])
  for (const officer of officers) runKms(server, 'consent', 'ediscovery', 'on', officer)
  execFileSync(server.binary, ['recording', 'export', recording, directory, '--data', server.data, '--service=legal', keyFile])
}

describe('an encrypted meeting with DTX at the longest polling interval', { skip: needsTool('espeak-ng') || needsTool('pulseaudio') }, () => {
  /** @type {{ close(): Promise<unknown> }[]} */
  const programs = []
  /** @type {Person[]} */
  const people = []
  /** @type {Person} */
  let host

  async function toggleRecording() {
    await host.page.click('.controls [data-action=more]')
    await host.page.click('.menu [data-action=record]')
  }

  before(async () => {
    await server.start()
    await approveConnector(server, 'recorder', join(server.data, 'recorder', 'service.key'))
    programs.push(await startPulseAudio()) // the clock of Firefox's mock device falls behind that of the video
    // The field trial refuses an offer whose m-sections differ in the parameters of a payload type.
    const cr = await chromium({ more: ['--force-fieldtrials=WebRTC-SdpBundlePayloadTypeCollisionCheck/Enabled/'] })
    programs.push(cr)
    const ff = await firefox({ prefs: { 'media.cubeb.force_mock_context': false } })
    programs.push(ff)
    host = await joinMeeting(await openPreview(cr, server, 'Chromium'))
    await host.page.setViewportSize({ width: 1280, height: 800 })
    const room = new URL(host.page.url()).pathname.split('/').pop() ?? ''
    people.push(host, /** @type {Person} */ (await ff.person('Firefox', link(server, room, 'Firefox', '&camera=off&microphone=off'), {})))
    await sameSecurityCode(people)
    const wav = execFileSync('espeak-ng', ['--stdout', 'Open the budget']).toString('base64')
    for (const person of people) {
      await person.do(publishTalker, { wav, width, periodSeconds })
      await until(`${person.name} publishes video`, () => person.do(maintainResolution))
      await person.do(() => window.sotto.pin(window.sotto.roster.find(({ id }) => id !== window.sotto.state.me)?.id ?? ''))
    }
    for (const person of people) await until(`${person.name} gets the top layer`, async () => (await person.do(readStats)).width === width, 90_000)
    await toggleRecording()
    await until('the recording starts', () => host.do(() => window.sotto.state.recording.active))
  }, { timeout })

  after(async () => {
    await Promise.all(programs.map((program) => program.close()))
    await server.stop()
  })

  // The top layer arrives only while the publisher's estimate and the node's both allow it.
  test('both browsers keep the top layer, and send few packets in silence', { timeout }, async (t) => {
    const results = await Promise.all(people.map(async (person) => ({ person, samples: await sampleEachSecond(person, periods * periodSeconds) })))
    for (const { person, samples } of results) {
      /** @type {(field: keyof Stats) => number[]} */
      const listRates = (field) => samples.slice(1).map((_, i) => Math.round(measureRate(samples.slice(i, i + 2), field)))
      const estimates = samples.map(({ estimate }) => Math.round(estimate / 1000))
      t.diagnostic(`${person.name}: audio packets ${listRates('audioSent')}; frames ${listRates('frames')} at ${Math.round(measureRate(samples, 'videoBytes') / 125)} kbit/s`)
      assert.ok(samples.every((s) => s.width === width), `${person.name} gets the widths ${samples.map((s) => s.width)}`)
      assert.ok(!listRates('frames').some((rate, i, rates) => rate === 0 && rates[i + 1] === 0), `the video freezes in ${person.name}`)
      assert.ok(measureRate(samples, 'audioSent') < 30 && Math.min(...listRates('audioSent')) < 10, `${person.name} does not pause`)
      assert.ok(measureRate(samples, 'audioEnergy') > 0.0005, `${person.name} hears no speech`)
      assert.equal(measureRate(samples, 'audioLost'), 0, person.name)
      assert.deepEqual(await person.do(() => window.sotto.state.encryption.alarms), [], person.name)
      if (person !== host) continue
      t.diagnostic(`${person.name}: estimates ${estimates} kbit/s`)
      assert.ok(Math.min(...estimates) > 0.8 * (estimates[0] ?? 0), 'the estimate falls')
    }
    await sameSecurityCode(people)
    assert.equal(await server.metric('sotto_sfu_poll_interval_seconds'), 0.01)
  })

  test('the recording stays in sync', { timeout }, async (t) => {
    await toggleRecording()
    for (const person of people) await person.do(() => window.sotto.camera(false))
    const [recording, exported] = [join(server.data, 'recordings', ...readdirSync(join(server.data, 'recordings'))), join(server.data, 'export')]
    await until('the recording ends', () => readManifest(recording).state === 'finished')
    exportRecording(recording, exported)
    for (const { name } of people) {
      const [phrases = [], flashes = []] = ['audio', 'video'].map((kind) => {
        const track = readManifest(exported).tracks.find((track) => track.name === name && track.kind === kind)
        assert.equal(track?.sync, 'sender-reports')
        return findOnsets(exported, track)
      })
      // The recording may end between the last phrase and its flash.
      const lags = phrases.slice(-periods, -1).map((at) => Math.round(1000 * ((flashes.find((flash) => flash > at - periodSeconds / 2) ?? Infinity) - at)))
      t.diagnostic(`${name}: the video lags by ${lags} ms`)
      const summary = `${name}: phrases at ${phrases} s, flashes at ${flashes} s`
      // A flash waits for the next frame that the encoder takes, so the least lag counts. A pause of DTX is 400 ms.
      assert.ok(lags.length === periods - 1 && Math.min(...lags) > -150 && Math.min(...lags) < 250, summary)
      assert.ok(phrases.every((at, i) => Math.abs(at - (phrases[0] ?? 0) - i * periodSeconds) < 0.04), summary)
    }
  })

  test('quiet music from a shared screen is not taken for silence', { timeout }, async (t) => {
    await Promise.all(people.map(async (person) => {
      await person.do(shareMusic)
      await sleep(2000)
      const rate = measureRate(await sampleEachSecond(person, periodSeconds), 'screenAudioSent')
      t.diagnostic(`${person.name}: ${rate.toFixed(1)} packets a second`)
      assert.ok(rate > 45, person.name)
    }))
  })
})
