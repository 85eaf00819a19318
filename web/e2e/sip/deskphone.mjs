// A desk phone (baresip) that a test operates, and the means to tell who hears whom.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../lab/index.ts'

export const deskTone = 620
export const microphoneTone = 1000
const rate = 8000

/** Returns a WAV file for Chromium's fake microphone. The tone pulses, so that noise suppression passes it. */
export function makeMicrophoneFile() {
  const file = Buffer.alloc(44 + 2 * rate)
  file.write('RIFF    WAVEfmt ')
  file.write('data', 36)
  for (const [at, value] of [[4, file.length - 8], [16, 16], [20, 0x10001], [24, rate], [28, 2 * rate], [32, 0x100002], [40, 2 * rate]]) file.writeUInt32LE(value, at)
  for (let i = 0; i < rate / 2; i++) file.writeInt16LE(Math.round(12_000 * Math.sin(2 * Math.PI * microphoneTone * i / rate)), 44 + 2 * i)
  return file
}

/** Waits until an unmuted audio element of the page plays a tone. */
export const hears = ({ name, page }, hz, tolerance = 15) => until(`${name} hears ${hz} Hz`, () => page.evaluate(async ([want, margin]) => {
  const context = new AudioContext()
  const analyser = new AnalyserNode(context, { fftSize: 8192, smoothingTimeConstant: 0 })
  for (const sink of document.querySelectorAll('audio')) if (sink.srcObject && !sink.paused && !sink.muted) context.createMediaStreamSource(sink.srcObject).connect(analyser)
  const levels = new Float32Array(analyser.frequencyBinCount)
  let heard = false
  for (let i = 0; i < 40 && !heard; i++) {
    await new Promise((resolve) => setTimeout(resolve, 50))
    analyser.getFloatFrequencyData(levels)
    const peak = Math.max(...levels)
    heard = peak > -60 && Math.abs(levels.indexOf(peak) * context.sampleRate / analyser.fftSize - want) <= margin
  }
  await context.close()
  if (!heard) throw new Error(`the calls are: ${document.querySelector('.telephone-panel')?.textContent}`)
  return true
}, [hz, tolerance]))

export class DeskPhone {
  #dir = mkdtempSync(join(tmpdir(), 'sotto-desk-'))
  #events = []
  #child
  #socket
  #controlPort

  constructor(controlPort = 4445) {
    this.#controlPort = controlPort
  }

  async start(account, port = 0) {
    writeFileSync(join(this.#dir, 'accounts'), `${account}\n`)
    writeFileSync(join(this.#dir, 'config'), [
      `sip_listen 198.18.0.1:${port}`, 'net_interface 198.18.0.1', 'dns_server 127.0.0.1:9', `audio_source ausine,${deskTone}`, 'audio_player aubridge,nil',
      'audio_alert aubridge,alert', 'ausrc_srate 48000', 'ausrc_channels 2', `snd_path ${this.#dir}`, `ctrl_tcp_listen 127.0.0.1:${this.#controlPort}`,
      'module_path /usr/lib/baresip/modules', ...['g711', 'ausine', 'aubridge', 'sndfile'].map((name) => `module ${name}.so`),
      ...['account', 'menu', 'ctrl_tcp'].map((name) => `module_app ${name}.so`), '',
    ].join('\n'))
    this.#child = spawn('baresip', ['-f', this.#dir, '-4'], { stdio: 'ignore' })
    await until('the desk phone runs', () => once(this.#socket = createConnection(this.#controlPort, '127.0.0.1'), 'connect'))
    let pending = ''
    this.#socket.setEncoding('latin1').on('data', (data) => {
      pending += data
      for (let head; (head = /^(\d+):/.exec(pending)) && pending.length > head[0].length + Number(head[1]);) {
        const end = head[0].length + Number(head[1])
        this.#events.push(JSON.parse(pending.slice(head[0].length, end)))
        pending = pending.slice(end + 1)
      }
    })
  }

  stop() {
    this.#socket?.destroy()
    this.#child?.kill('SIGKILL')
    rmSync(this.#dir, { recursive: true })
  }

  send(command, params = '') {
    const text = JSON.stringify({ command, params })
    this.#socket.write(`${text.length}:${text},`)
  }

  /** Returns the next event of a type, and discards those before it. */
  awaitEvent(type) {
    return until(`the desk phone reports ${type}`, () => this.#events.splice(0, this.#events.findIndex((event) => event.type === type) + 1).at(-1))
  }

  /** Waits until 1.2 seconds of new audio have, or lack, the tone of the browser's microphone. */
  async hearsBrowser(expected = true) {
    const bytes = 2.4 * rate
    const file = await until('the desk phone records', () => join(this.#dir, readdirSync(this.#dir).filter((name) => name.endsWith('dec.wav')).sort().at(-1)))
    const start = statSync(file).size
    await until(`the desk phone ${expected ? 'hears' : 'does not hear'} the browser`, () => {
      const audio = readFileSync(file).subarray(start).subarray(-bytes)
      return audio.length === bytes && measureTone(audio, microphoneTone) > 300 === expected
    })
  }
}

/** Returns the largest amplitude of a frequency in any 40 ms. */
function measureTone(audio, hz) {
  const block = rate / 25
  let largest = 0
  for (let start = 0; 2 * (start + block) <= audio.length; start += block) {
    const correlate = (wave) => Array.from({ length: block }, (_, i) => audio.readInt16LE(2 * (start + i)) * wave(2 * Math.PI * hz * i / rate)).reduce((a, b) => a + b)
    largest = Math.max(largest, 2 * Math.hypot(correlate(Math.sin), correlate(Math.cos)) / block)
  }
  return largest
}
