// The code that the lab runs inside a page.

/**
 * A camera that shows a moving picture and a microphone that hums at one frequency, in place of the browser's own; counts offers.
 * With via, "ADDRESS PORT", all media goes there instead of to the server's own addresses.
 */
export function madeUp({ tone, hue, width, height, fps = 12, via, kiosk = true, frameTest = false }) {
  try {
    if (kiosk) localStorage.setItem('sotto.kiosk', 'on') // links may join by themselves
    if (!frameTest) sessionStorage.setItem('sotto.frameTest', 'passed') // its peer connections would be taken for the meeting's
  } catch {
    // A frame that may keep nothing.
  }
  window.seen = { offers: 0 }
  window.lab = {
    /** A fingerprint of the picture that a video element shows now. */
    hash(video) {
      const c = new OffscreenCanvas(64, 36).getContext('2d', { willReadFrequently: true })
      c.drawImage(video, 0, 0, 64, 36)
      let hash = 0
      for (const v of c.getImageData(0, 0, 64, 36).data) hash = (hash * 31 + v) | 0
      return hash
    },
    /** The loudest frequency of a stream; 0 if it is silent. */
    async loudest(stream) {
      window.ears ??= new AudioContext()
      await window.ears.resume()
      const source = window.ears.createMediaStreamSource(stream)
      const analyser = window.ears.createAnalyser()
      analyser.fftSize = 8192
      analyser.smoothingTimeConstant = 0
      source.connect(analyser)
      await new Promise((r) => setTimeout(r, 400))
      const bins = new Float32Array(analyser.frequencyBinCount)
      analyser.getFloatFrequencyData(bins)
      source.disconnect()
      const best = bins.reduce((b, v, i) => (i && v > bins[b] ? i : b), 0)
      return bins[best] > -60 ? Math.round((best * window.ears.sampleRate) / analyser.fftSize) : 0
    },
  }
  const moving = (w, h, label, tint = hue, rate = fps) => {
    const canvas = document.createElement('canvas')
    canvas.width = w
    canvas.height = h
    const c = canvas.getContext('2d')
    let n = 0
    const circle = (x, y, r) => {
      c.beginPath()
      c.arc(x, y, r, 0, 7)
      c.fill()
    }
    const oval = (x, y, rx, ry) => {
      c.beginPath()
      c.ellipse(x, y, rx, ry, 0, 0, 7)
      c.fill()
    }
    // Somebody in a room, who talks and sways, and a cloud before the window.
    const [skin, neck, hair] = [['#dba57f', '#c98f6b', '#2a2530'], ['#8d5a3b', '#7b4c30', '#1d1715'], ['#f0c3a0', '#dfae8a', '#8a4b2a'], ['#c98a62', '#b57a54', '#3a2c28']][Math.floor(tint / 30) % 4]
    const person = () => {
      const t = n / 15
      const wall = c.createLinearGradient(0, 0, w, h)
      wall.addColorStop(0, `hsl(${tint} 36% 76%)`)
      wall.addColorStop(1, `hsl(${tint + 25} 32% 50%)`)
      c.fillStyle = wall
      c.fillRect(0, 0, w, h)
      c.save()
      c.beginPath()
      c.rect(w * 0.07, h * 0.1, w * 0.24, h * 0.42)
      c.clip()
      c.fillStyle = `hsl(${tint} 45% 88%)`
      c.fillRect(0, 0, w, h)
      c.fillStyle = '#fff'
      const cloud = w * (0.07 + 0.24 * (((t * 0.1) % 1.6) - 0.4))
      for (const [dx, r] of [[0, 0.035], [0.04, 0.05], [0.08, 0.032]]) circle(cloud + dx * w, h * 0.3, r * w)
      c.restore()
      c.fillStyle = `hsl(${tint + 20} 30% 38%)`
      c.fillRect(w * 0.7, h * 0.3, w * 0.24, h * 0.025)
      for (let i = 0; i < 6; i++) {
        c.fillStyle = `hsl(${tint + i * 50} 40% ${38 + (i % 3) * 9}%)`
        c.fillRect(w * (0.715 + i * 0.03), h * (0.16 + (i % 2) * 0.03), w * 0.023, h * (0.14 - (i % 2) * 0.03))
      }
      const x = w * (0.5 + 0.03 * Math.sin(t * 1.3))
      c.fillStyle = `hsl(${tint + 190} 42% 34%)`
      oval(x, h * 1.06, w * 0.24, h * 0.4)
      c.fillStyle = neck
      c.fillRect(x - w * 0.035, h * 0.58, w * 0.07, h * 0.13)
      c.fillStyle = hair
      circle(x, h * 0.4, h * 0.205)
      c.fillStyle = skin
      oval(x, h * 0.45, h * 0.155, h * 0.19)
      c.fillStyle = '#2b2320'
      for (const side of [-1, 1]) oval(x + side * h * 0.06, h * 0.43, h * 0.015, h * (n % 60 < 3 ? 0.003 : 0.018))
      c.fillStyle = '#8c3b35'
      oval(x, h * 0.545, h * 0.04, h * (0.008 + 0.014 * Math.abs(Math.sin(t * 5))))
    }
    const slide = () => {
      c.fillStyle = '#fbfaf7'
      c.fillRect(0, 0, w, h)
      c.fillStyle = '#20303c'
      c.font = `600 ${Math.round(h * 0.075)}px sans-serif`
      c.fillText('Packets per second', w * 0.07, h * 0.16)
      for (let i = 0; i < 12; i++) {
        const v = 0.25 + 0.2 * Math.sin(i * 0.7 + n / 12) + 0.02 * i
        c.fillStyle = i === 11 ? '#c2502f' : '#5f8fa3'
        c.fillRect(w * (0.08 + i * 0.07), h * (0.88 - v), w * 0.05, h * v)
      }
    }
    const draw = () => {
      n += 12 / rate
      window.seen.draws?.push(performance.timeOrigin + performance.now())
      if (label === 'screen') slide()
      else person()
    }
    draw()
    const stream = canvas.captureStream(rate)
    const timer = setInterval(() => (stream.active ? draw() : clearInterval(timer)), 1000 / rate) // a camera that is off costs nothing
    return stream
  }
  window.lab.moving = moving
  const hum = () => {
    const context = new AudioContext()
    const oscillator = context.createOscillator()
    const gain = context.createGain()
    const out = context.createMediaStreamDestination()
    oscillator.frequency.value = tone
    gain.gain.value = 0.4
    oscillator.connect(gain).connect(out)
    oscillator.start()
    void context.resume()
    return out.stream
  }
  const devices = navigator.mediaDevices
  if (!devices) return // about:blank is not a secure context
  devices.getUserMedia = async (want) => {
    const out = new MediaStream()
    if (want.audio) hum().getAudioTracks().forEach((t) => out.addTrack(t))
    if (want.video) moving(width, height, '').getVideoTracks().forEach((t) => out.addTrack(t))
    return out
  }
  devices.getDisplayMedia = async () => moving(1280, 720, 'screen')
  devices.enumerateDevices = async () => [
    { kind: 'audioinput', deviceId: 'mic', groupId: '1', label: 'Microphone', toJSON() {} },
    { kind: 'audiooutput', deviceId: 'out', groupId: '3', label: 'Speakers', toJSON() {} },
    { kind: 'videoinput', deviceId: 'cam', groupId: '2', label: 'Camera', toJSON() {} },
    { kind: 'audiooutput', deviceId: 'out', groupId: '1', label: 'Speakers', toJSON() {} },
  ]
  // One candidate for each section, which is there and nowhere else.
  const elsewhere = (sdp) => {
    let there = false
    return sdp.split('\r\n').flatMap((line) => {
      if (line.startsWith('m=')) there = false
      const candidate = /^(a=candidate:\S+ 1 udp \d+) \S+ \d+ (.*)$/i.exec(line)
      if (!candidate) return line.startsWith('a=candidate:') ? [] : [line]
      if (there) return []
      there = true
      return [`${candidate[1]} ${via} ${candidate[2]}`]
    }).join('\r\n')
  }
  const set = RTCPeerConnection.prototype.setRemoteDescription
  RTCPeerConnection.prototype.setRemoteDescription = function (d) {
    window.seen.offers++
    return set.call(this, via ? { type: d.type, sdp: elsewhere(d.sdp) } : d)
  }
}

export const look = {
  /** What plays: by participant and source, how many frames were decoded and which codec. */
  async received() {
    const out = {}
    for (const slot of Object.values(window.sotto.slots)) {
      if (!slot.receiver) continue
      const stats = await window.sotto.pc.getReceivers().find((r) => r.track === slot.receiver || r === slot.receiver)?.getStats()
      if (!stats) continue
      const name = window.sotto.roster.find((p) => p.id === slot.participant)?.name
      for (const s of stats.values()) {
        if (s.type !== 'inbound-rtp') continue
        const codec = stats.get(s.codecId)?.mimeType?.split('/')[1]?.toLowerCase() ?? ''
        out[`${name} ${slot.source}`] = { frames: s.framesDecoded ?? 0, packets: s.packetsReceived, codec, width: s.frameWidth ?? 0 }
      }
    }
    return out
  },
  /** A fingerprint of the picture that each participant's tile shows now. */
  hashes() {
    const out = {}
    for (const p of window.sotto.roster) {
      const video = document.querySelector(`.tile[data-participant="${p.id}"][data-kind="person"] video`)
      if (!video?.videoWidth) continue
      out[p.name] = window.lab.hash(video)
    }
    return out
  },
  /** The loudest frequency of each participant's microphone. */
  async tones() {
    const out = {}
    for (const slot of Object.values(window.sotto.slots)) {
      if (slot.source !== 'microphone' || !slot.receiver) continue
      const track = slot.receiver.track ?? slot.receiver
      const name = window.sotto.roster.find((p) => p.id === slot.participant)?.name
      out[name] = await window.lab.loudest(new MediaStream([track]))
    }
    return out
  },
  /** The cipher of the one transport, where the browser tells. */
  async cipher() {
    for (const s of (await window.sotto.pc.getStats()).values()) if (s.type === 'transport' && s.srtpCipher) return s.srtpCipher
    return ''
  },
  state() {
    const { screen, me, role, over, link, media, chat } = window.sotto.state
    return { screen, me, role, over, link, media, chat: chat.map((l) => `${l.name}: ${l.text}`), offers: window.seen.offers, log: window.sotto.log }
  },
  encryption: () => window.sotto.state.encryption,
  ufrag: () => /a=ice-ufrag:(\S+)/.exec(window.sotto.pc.remoteDescription.sdp)[1],
  muted: (name) => window.sotto.roster.find((p) => p.name === name)?.tracks.find((t) => t.source === 'microphone')?.muted,
  names: () => window.sotto.roster.map((p) => p.name).sort(),
}
