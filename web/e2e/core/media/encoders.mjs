// The command lines of real WHIP encoders, as functions of the endpoint's URL and a token.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { toolPath } from '../../lab/require.mjs'

export const sine = ['-f', 'lavfi', '-i', 'sine=frequency=660:sample_rate=48000']
export const ffmpeg = (version, audio = sine, flags = []) => (url, token) => [
  toolPath(`ffmpeg${version}`), '-nostdin', '-v', 'warning', '-re', '-f', 'lavfi', '-i', 'testsrc=size=320x180:rate=10', '-re', ...audio,
  '-c:v', 'libx264', '-pix_fmt', 'yuv420p', '-tune', 'zerolatency', '-g', '20', '-c:a', 'libopus', '-ac', '2',
  '-f', 'whip', '-authorization', token, ...flags, url,
]

export const aiortc = (tone) => (url, token) => ['/usr/bin/python3', fileURLToPath(new URL('../../testdata/aiortc-whip.py', import.meta.url)), url, token, String(tone)]

/** H.264 with parameter sets in the first key frame only. It needs the environment of stubUpnp. */
export const gstreamer = (url, token) => ['whip-client', '-u', url, '-t', token, '-o', '-V',
  'videotestsrc is-live=true pattern=ball ! video/x-raw,format=I420,width=320,height=180,framerate=10/1 ! queue ! '
  + 'x264enc tune=zerolatency key-int-max=20 option-string=repeat-headers=0 ! video/x-h264,profile=constrained-baseline,stream-format=avc ! '
  + 'rtph264pay pt=96 ssrc=2 config-interval=0 ! queue ! application/x-rtp,media=video,encoding-name=H264,payload=96',
]

/** Debian 12's simple-whip-client aborts because libnice's UPnP library loads a second version of libsoup. A stub replaces that library. */
export function stubUpnp(dir) {
  const stub = ['thread_new', 'add_port', 'remove_port_local', 'get_type'].map((f) => `void *gupnp_simple_igd_${f}(void) { return 0; }`).join('\n')
  execFileSync('gcc', ['-shared', '-fPIC', '-x', 'c', '-', '-o', join(dir, 'libgupnp-igd-1.0.so.4')], { input: stub })
  return { LD_LIBRARY_PATH: dir }
}
