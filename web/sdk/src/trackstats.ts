/** A track's statistics over one second. A value that does not apply is 0. */
export interface TrackStats {
  /** Such as `opus` or `vp8`. */
  codec: string;
  /** Bits of payload per second, over all simulcast layers. */
  bitrate: number;
  /** The fraction of packets lost between this client and the server, from 0 to 1. */
  packetLoss: number;
  jitterMs: number;
  /** Between this client and the server. */
  roundTripMs: number;
  /** In pixels, of the largest active layer. */
  width: number;
  height: number;
  framesPerSecond: number;
  /** From 0 to 1. */
  audioLevel: number;
}

type Entry = RTCStats & Record<string, unknown>;

/**
 * Compares two reports of one sender or receiver. Their totals are of no use, because the server
 * reuses a receiver for other tracks.
 * @internal
 */
export function compareReports(before: RTCStatsReport, after: RTCStatsReport): TrackStats | null {
  const listEntries = (...types: RTCStatsType[]) => ([...after.values()] as Entry[]).filter(({ type }) => types.includes(type));
  const findMax = (entries: Entry[], field: string) => Math.max(0, ...entries.map((entry) => Number(entry[field] ?? 0)));
  const computeRate = (entry: Entry, field: string) => {
    const earlier = before.get(entry.id) as Entry | undefined;
    return (earlier && Math.max(0, Number(entry[field]) - Number(earlier[field])) * 1000 / (entry.timestamp - earlier.timestamp)) || 0;
  };
  const streams = listEntries('inbound-rtp', 'outbound-rtp').filter((entry) => entry['active'] !== false);
  if (!streams[0]) return null;
  const sumRates = (field: string) => streams.reduce((sum, entry) => sum + computeRate(entry, field), 0);
  const feedback = listEntries('remote-inbound-rtp');
  const codec = after.get(String(streams[0]['codecId'])) as { mimeType: string } | undefined;
  return {
    codec: codec?.mimeType.split('/')[1]?.toLowerCase() ?? '',
    bitrate: Math.round(8 * (sumRates('bytesReceived') + sumRates('bytesSent'))),
    packetLoss: sumRates('packetsLost') / (sumRates('packetsLost') + sumRates('packetsReceived')) || findMax(feedback, 'fractionLost'),
    jitterMs: 1000 * findMax([...streams, ...feedback], 'jitter'),
    roundTripMs: 1000 * findMax(listEntries('candidate-pair').filter((pair) => pair['nominated']), 'currentRoundTripTime'),
    width: findMax(streams, 'frameWidth'),
    height: findMax(streams, 'frameHeight'),
    framesPerSecond: Math.max(...streams.map((entry) => computeRate(entry, 'framesDecoded') + computeRate(entry, 'framesEncoded'))),
    audioLevel: findMax(listEntries('inbound-rtp', 'media-source'), 'audioLevel'),
  };
}

/**
 * Measures sent audio whose report has no level, as in Firefox. The returned function stops that, and
 * returns the peak amplitude of the latest samples.
 * @internal
 */
export function startLevelFallback(carrier: RTCRtpSender | RTCRtpReceiver, report: RTCStatsReport): (() => number) | null {
  const hasLevel = ([...report.values()] as Entry[]).some((entry) => entry.type === 'media-source' && 'audioLevel' in entry);
  if (hasLevel || !('replaceTrack' in carrier) || carrier.track?.kind !== 'audio') return null;
  const context = new AudioContext();
  const analyser = new AnalyserNode(context, { fftSize: 8192 });
  const source = context.createMediaStreamSource(new MediaStream([carrier.track]));
  source.connect(analyser);
  return () => {
    const samples = new Float32Array(analyser.fftSize);
    analyser.getFloatTimeDomainData(samples);
    source.disconnect();
    void context.close();
    return Math.min(1, samples.reduce((peak, sample) => Math.max(peak, Math.abs(sample)), 0));
  };
}
