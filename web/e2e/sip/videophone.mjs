// baresip as a room system: it sends a moving test pattern, and saves decoded frames on request.
import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { constants, inflateSync } from 'node:zlib'
import { until } from '../lab/index.ts'

const modules = { vp8: 'vp8', vp9: 'vp9', h264: 'avcodec' }
let nextControlPort = 4450

/** Runs a phone with one video codec until the test ends. */
export async function startVideoPhone(t, account, codec) {
  const dir = mkdtempSync(join(tmpdir(), 'sotto-phone-'))
  const port = nextControlPort++
  writeFileSync(join(dir, 'accounts'), `${account}\n`)
  writeFileSync(join(dir, 'config'), [
    'sip_listen 198.18.0.1:0', 'net_interface 198.18.0.1', 'dns_server 127.0.0.1:9', `ctrl_tcp_listen 127.0.0.1:${port}`,
    'audio_source ausine,440', 'audio_player aubridge,nil', 'audio_alert aubridge,alert', 'ausrc_srate 48000', 'ausrc_channels 2',
    'video_source avformat,lavfi,testsrc2=s=320x180:r=5', 'video_display fakevideo,nil', 'video_size 320x180', 'video_fps 5', 'video_bitrate 50000',
    'module_path /usr/lib/baresip/modules',
    ...['g711', 'ausine', 'aubridge', modules[codec], 'avformat', 'fakevideo', 'snapshot', 'srtp', 'dtls_srtp'].map((name) => `module ${name}.so`),
    'module_app account.so', 'module_app menu.so', 'module_app ctrl_tcp.so', '',
  ].join('\n'))
  const child = spawn('baresip', ['-f', dir, '-4'], { cwd: dir, stdio: ['ignore', 'pipe', 'pipe'] })
  let log = ''
  for (const output of [child.stdout, child.stderr]) output.on('data', (data) => { log += data })
  t.after(() => {
    child.kill('SIGKILL')
    rmSync(dir, { recursive: true, maxRetries: 3 })
    if (!t.passed) t.diagnostic(log.replaceAll(/^.*bit\/s.*$/gm, '').replaceAll(/\s*\r/g, '').slice(-2500))
  })
  await until('baresip is ready', () => log.includes('baresip is ready'))
  const control = createConnection(port, '127.0.0.1').on('error', () => undefined).resume().unref()
  let snapshots = 0
  return {
    send(command, params = '') {
      const text = JSON.stringify({ command, params })
      control.write(`${text.length}:${text},`)
    },
    /** Returns the next decoded frame, with the color of its first pixel, which no PNG filter changes. */
    async captureFrame() {
      const file = join(dir, `${snapshots++}.png`)
      this.send('snapshot_recv', file)
      await until('the phone decodes a frame', () => readFileSync(file).includes('IEND'))
      const png = readFileSync(file)
      const start = png.indexOf('IDAT') + 4
      const [, red, green] = inflateSync(png.subarray(start, start + png.readUInt32BE(start - 8)), { finishFlush: constants.Z_SYNC_FLUSH })
      return { png, width: png.readUInt32BE(16), height: png.readUInt32BE(20), red, green }
    },
  }
}
