// Translates between the load generator's SDP and mediasoup's parameters.

import type { DtlsParameters, MediaKind, RtpCapabilities, RtpParameters, WebRtcTransport } from 'mediasoup/types'
import { parse, parseParams } from 'sdp-transform'

/** A track is one m-section, and one producer or consumer. */
export interface Track {
  kind: MediaKind
  rtpParameters: RtpParameters
}

/** Returns the DTLS parameters of the load generator, which is always the DTLS client. */
export function readDtlsParameters(sdp: string): DtlsParameters {
  const session = parse(sdp)
  const fingerprint = session.fingerprint ?? session.media[0]?.fingerprint
  if (fingerprint?.type !== 'sha-256') throw new Error('the SDP has no SHA-256 fingerprint')
  return { role: 'client', fingerprints: [{ algorithm: 'sha-256', value: fingerprint.hash }] }
}

/** Returns the tracks of a publisher's offer, with the header extensions that both sides support. */
export function readTracks(offer: string, capabilities: RtpCapabilities): Track[] {
  return parse(offer).media.map((media): Track => {
    const kind = media.type
    const source = media.ssrcs?.find((s) => s.attribute === 'cname')
    if ((kind !== 'audio' && kind !== 'video') || !source) throw new Error(`m-section ${media.mid} has no audio or video source`)
    const rtx = media.ssrcGroups?.find((g) => g.semantics === 'FID')?.ssrcs.split(' ')[1]
    const codecs = media.rtp.map((codec) => ({
      mimeType: `${kind}/${codec.codec}`,
      payloadType: codec.payload,
      clockRate: Number(codec.rate),
      channels: codec.encoding,
      parameters: parseParams(media.fmtp.find((f) => f.payload === codec.payload)?.config ?? ''),
      rtcpFeedback: media.rtcpFb?.filter((f) => f.payload === codec.payload).map((f) => ({ type: f.type, parameter: f.subtype })),
    }))
    const headerExtensions = media.ext?.flatMap((offered) => {
      const supported = capabilities.headerExtensions?.find((e) => e.kind === kind && e.uri === offered.uri)
      return supported ? [{ uri: supported.uri, id: offered.value }] : []
    })
    const encodings = [{ ssrc: Number(source.id), rtx: rtx ? { ssrc: Number(rtx) } : undefined }]
    return { kind, rtpParameters: { mid: String(media.mid), codecs, headerExtensions, encodings, rtcp: { cname: source.value } } }
  })
}

/** Writes the answer to a publisher (recvonly) or the offer to a subscriber (sendonly). */
export function writeDescription(transport: WebRtcTransport, tracks: Track[], direction: 'recvonly' | 'sendonly'): string {
  const fingerprint = transport.dtlsParameters.fingerprints.find((f) => f.algorithm === 'sha-256')
  return [
    'v=0',
    'o=- 1 1 IN IP4 0.0.0.0',
    's=-',
    't=0 0',
    'a=ice-lite',
    `a=ice-ufrag:${transport.iceParameters.usernameFragment}`,
    `a=ice-pwd:${transport.iceParameters.password}`,
    `a=fingerprint:sha-256 ${fingerprint?.value}`,
    `a=group:BUNDLE ${tracks.map((t) => t.rtpParameters.mid).join(' ')}`,
    ...tracks.flatMap((track) => [
      ...describeMedia(track),
      `a=${direction}`,
      ...(direction === 'sendonly' ? ['a=setup:actpass', ...describeSources(track)] : ['a=setup:passive']),
      // A TCP candidate is given as UDP too: the load generator's ICE agent does not see the tunnel below it.
      ...transport.iceCandidates.map((c) => `a=candidate:${c.foundation} 1 udp ${c.priority} ${c.address} ${c.port} typ host`),
    ]),
    '',
  ].join('\r\n')
}

function describeMedia({ kind, rtpParameters: { mid, codecs, headerExtensions = [] } }: Track): string[] {
  return [
    `m=${kind} 9 UDP/TLS/RTP/SAVPF ${codecs.map((c) => c.payloadType).join(' ')}`,
    'c=IN IP4 0.0.0.0',
    `a=mid:${mid}`,
    'a=rtcp-mux',
    'a=rtcp-rsize',
    ...headerExtensions.map((e) => `a=extmap:${e.id} ${e.uri}`),
    ...codecs.flatMap(({ payloadType, mimeType, clockRate, channels, parameters = {}, rtcpFeedback = [] }) => {
      const format = Object.entries(parameters).map((entry) => entry.join('='))
      return [
        `a=rtpmap:${payloadType} ${mimeType.split('/')[1]}/${clockRate}${channels ? `/${channels}` : ''}`,
        ...(format.length > 0 ? [`a=fmtp:${payloadType} ${format.join(';')}`] : []),
        ...rtcpFeedback.map((f) => `a=rtcp-fb:${payloadType} ${f.type} ${f.parameter ?? ''}`.trimEnd()),
      ]
    }),
  ]
}

function describeSources({ rtpParameters: { mid, encodings = [] } }: Track): string[] {
  return encodings.flatMap(({ ssrc, rtx }) => [
    `a=msid:stream${mid} track${mid}`,
    ...(rtx ? [`a=ssrc-group:FID ${ssrc} ${rtx.ssrc}`] : []),
    ...(rtx ? [ssrc, rtx.ssrc] : [ssrc]).map((id) => `a=ssrc:${id} cname:stream${mid}`),
  ])
}
