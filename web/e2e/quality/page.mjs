// What runs in the pages of `make quality`: the sender's devices, and the viewer's observations.

/**
 * Replaces the devices by speech, a noisy 540p camera and a 1080p document that scrolls for 3 s in every 6.
 * The top of each frame has its number in 12 bits, and `drawn` has the times of the frames.
 */
export function installSources(speech) {
  if (!navigator.mediaDevices) return
  const drawn = window.drawn = { camera: [], screen: [] }
  const capture = (source, width, height, intervalMs, paint) => {
    const canvas = Object.assign(document.createElement('canvas'), { width, height })
    const context = canvas.getContext('2d', { alpha: false })
    const stream = canvas.captureStream()
    let tick = 0
    const timer = setInterval(() => {
      if (!stream.active) return clearInterval(timer)
      const changed = paint(context, tick++)
      for (let bit = 0; bit < 12; bit++) {
        context.fillStyle = (drawn[source].length - (changed ? 0 : 1)) >> bit & 1 ? '#fff' : '#000'
        context.fillRect(bit * width / 12, 0, width / 12, height / 16)
      }
      if (changed) drawn[source].push(Date.now())
    }, intervalMs)
    return stream
  }

  const noise = new OffscreenCanvas(1200, 700).getContext('2d')
  const pixels = noise.createImageData(1200, 700)
  for (let i = 0; i < pixels.data.length; i++) pixels.data[i] = i % 4 === 3 ? 255 : 110 + 50 * Math.sin(i % 4800 / 300 + i % 4) + 14 * Math.random()
  noise.putImageData(pixels, 0, 0)
  const paintCamera = (context, tick) => {
    context.drawImage(noise.canvas, -(tick * 7 % 200), -(tick * 3 % 150))
    context.fillStyle = '#dba57f'
    context.beginPath()
    context.ellipse(480 + 150 * Math.sin(tick / 15), 300, 110, 150, 0, 0, 7)
    context.fill()
    return true
  }

  const words = 'agenda budget contract delivery estimate forecast growth hiring invoice 2031 7.5% margin north outlook plan quarter review'.split(' ')
  let top = 0
  const paintScreen = (context, tick) => {
    const scrolls = window.scrolling && tick % 60 < 30
    if (tick > 0 && !scrolls) return false
    top += 45
    context.fillStyle = '#fff'
    context.fillRect(0, 0, 1920, 1080)
    context.fillStyle = '#222'
    context.font = '22px sans-serif'
    for (let row = Math.floor(top / 40); row * 40 < top + 1120; row++) {
      context.fillText(Array.from({ length: 12 }, (_, i) => words[(row * row + i * (row + 3) + i * i) % words.length]).join(' '), 360, row * 40 - top)
    }
    return true
  }

  const speak = async () => {
    const context = new AudioContext()
    const buffer = await context.decodeAudioData(Uint8Array.from(atob(speech), (c) => c.charCodeAt(0)).buffer)
    const [player, output] = [new AudioBufferSourceNode(context, { buffer, loop: true }), context.createMediaStreamDestination()]
    player.connect(output)
    player.start()
    return output.stream.getTracks()
  }
  navigator.mediaDevices.getUserMedia = async ({ audio, video }) =>
    new MediaStream([...audio ? await speak() : [], ...video ? capture('camera', 960, 540, 1000 / 24, paintCamera).getTracks() : []])
  navigator.mediaDevices.getDisplayMedia = async () => capture('screen', 1920, 1080, 100, paintScreen)
}

/** Starts to record the frames of a video element, the number that it shows, and whether audio arrives. */
export async function startObserving(selector) {
  const video = document.querySelector(selector)
  const pc = window.pc ?? window.sotto.pc
  const readAudio = async () => [...(await pc.getStats()).values()].filter((s) => s.type === 'inbound-rtp' && s.kind === 'audio')
    .reduce((sum, s) => ({ samples: sum.samples + s.totalSamplesReceived, concealed: sum.concealed + s.concealedSamples - s.silentConcealedSamples }), { samples: 0, concealed: 0 })
  const seen = { from: Date.now(), frames: [], numbers: [], audio: [] }
  const before = await readAudio()
  const noteFrame = (_, { presentedFrames, height }) => {
    seen.frames.push({ at: Date.now(), count: presentedFrames, height })
    if (!seen.to) video.requestVideoFrameCallback(noteFrame)
  }
  video?.requestVideoFrameCallback(noteFrame)
  const strip = new OffscreenCanvas(12, 1).getContext('2d', { willReadFrequently: true })
  const timer = setInterval(() => {
    const receivers = pc.getReceivers().filter((r) => r.track.kind === 'audio')
    const timestamp = receivers.map((r) => r.getSynchronizationSources()[0]?.rtpTimestamp).join()
    if (timestamp !== seen.timestamp) seen.audio.push(Date.now())
    seen.timestamp = timestamp
    if (!video?.videoWidth) return
    strip.drawImage(video, 0, video.videoHeight / 64, video.videoWidth, video.videoHeight / 32, 0, 0, 12, 1)
    const { data } = strip.getImageData(0, 0, 12, 1)
    seen.numbers.push({ at: Date.now(), number: Array.from({ length: 12 }, (_, bit) => (data[4 * bit] > 128) << bit).reduce((a, b) => a | b) })
  }, 200)
  window.stopObserving = async () => {
    clearInterval(timer)
    seen.to = Date.now()
    const after = await readAudio()
    return { ...seen, concealed: (after.concealed - before.concealed) / (after.samples - before.samples) }
  }
}

/** Returns the seconds for which the sender's encoders have lacked CPU time. */
export async function readCpuLimit() {
  const stats = await (window.pc ?? window.sotto.pc).getStats()
  return Math.max(0, ...[...stats.values()].map((s) => s.qualityLimitationDurations?.cpu ?? 0))
}

/** Makes one side of a direct call: the sender without an offer, and otherwise the viewer. */
export async function describeDirectCall({ offer, screen, codec }) {
  const pc = window.pc = new RTCPeerConnection({ bundlePolicy: 'max-bundle' })
  if (offer) {
    const video = Object.assign(document.body.appendChild(document.createElement('video')), { autoplay: true, id: 'direct' })
    pc.ontrack = ({ streams }) => { video.srcObject = streams[0] }
    await pc.setRemoteDescription(offer)
  } else {
    const stream = await navigator.mediaDevices.getUserMedia({ audio: true, video: !screen })
    if (screen) stream.addTrack(Object.assign((await navigator.mediaDevices.getDisplayMedia()).getTracks()[0], { contentHint: 'detail' }))
    for (const track of stream.getTracks()) {
      const transceiver = pc.addTransceiver(track, { direction: 'sendonly', streams: [stream], sendEncodings: [track.kind === 'video' ? { maxBitrate: screen ? 2_500_000 : 1_000_000 } : {}] })
      if (track.kind === 'video') transceiver.setCodecPreferences(RTCRtpReceiver.getCapabilities('video').codecs.filter((c) => [codec, 'rtx'].includes(c.mimeType.slice(6).toLowerCase())))
    }
  }
  const gathered = new Promise((resolve) => { pc.onicecandidate = ({ candidate }) => candidate || resolve() })
  await pc.setLocalDescription()
  await gathered
  return pc.localDescription.toJSON()
}
