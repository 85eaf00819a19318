// A meeting on one mediasoup router, in which everyone receives all tracks of the others.

import type { Producer, Router, RouterRtpCodecCapability, RtpCapabilities, WebRtcServer, WebRtcTransport, Worker } from 'mediasoup/types'
import { readDtlsParameters, readTracks, writeDescription } from './sdp.ts'

// The payload types, feedback and header extensions are those that Sotto uses under the same load.
const mediaCodecs: RouterRtpCodecCapability[] = [
  { kind: 'audio', mimeType: 'audio/opus', clockRate: 48000, channels: 2, preferredPayloadType: 111 },
  { kind: 'video', mimeType: 'video/VP8', clockRate: 90000, preferredPayloadType: 96 },
]
const headerExtensions = /sdes:mid|abs-send-time|transport-wide-cc/

// The bandwidth estimator runs, but its floor is above every load, so it never pauses a consumer.
const minOutgoingBitrate = 100_000_000

/** A worker and its socket. */
export interface Host {
  worker: Worker
  webRtcServer: WebRtcServer
}

export class Room {
  private readonly router: Router
  private readonly webRtcServer: WebRtcServer
  private readonly producers: Producer<{ participant: string }>[] = []
  private readonly subscribers = new Map<string, WebRtcTransport>()
  private readonly capabilities: RtpCapabilities

  static async open({ worker, webRtcServer }: Host): Promise<Room> {
    return new Room(await worker.createRouter({ mediaCodecs }), webRtcServer)
  }

  private constructor(router: Router, webRtcServer: WebRtcServer) {
    this.router = router
    this.webRtcServer = webRtcServer
    const all = router.rtpCapabilities
    this.capabilities = { ...all, headerExtensions: all.headerExtensions?.filter((e) => headerExtensions.test(e.uri)) }
  }

  /** Publishes the tracks of an offer, and returns the answer. */
  async publishTracks(participant: string, offer: string): Promise<string> {
    const dtlsParameters = readDtlsParameters(offer)
    const tracks = readTracks(offer, this.capabilities)
    const transport = await this.router.createWebRtcTransport({ webRtcServer: this.webRtcServer })
    await transport.connect({ dtlsParameters })
    for (const track of tracks) this.producers.push(await transport.produce({ ...track, appData: { participant } }))
    return writeDescription(transport, tracks, 'recvonly')
  }

  /** Returns an offer of all tracks that the others have published. */
  async offerTracks(participant: string): Promise<string> {
    const transport = await this.router.createWebRtcTransport({
      webRtcServer: this.webRtcServer,
      initialAvailableOutgoingBitrate: minOutgoingBitrate,
      minOutgoingBitrate,
    })
    this.subscribers.set(participant, transport)
    const others = this.producers.filter((p) => p.appData.participant !== participant)
    const consumers = await Promise.all(others.map((p) => transport.consume({ producerId: p.id, rtpCapabilities: this.capabilities })))
    return writeDescription(transport, consumers, 'sendonly')
  }

  async acceptAnswer(participant: string, answer: string): Promise<void> {
    const transport = this.subscribers.get(participant)
    if (!transport) throw new Error(`${participant} has no offer to answer`)
    await transport.connect({ dtlsParameters: readDtlsParameters(answer) })
  }
}
