// What the browser knows of its one connection, in figures for people. Pure but
// for the type of the statistics (W3C, Identifiers for WebRTC's Statistics API).

/** The way that sound and picture take, and how it fares between two looks. */
export interface Line {
  connected: boolean;
  path: 'direct' | 'relay' | 'tcp'; // what the server's candidate is reached by
  local: string;
  remote: string;
  rttMs: number; // NaN where it is not known
  sentKbps: number;
  receivedKbps: number;
  lossUp: number; // share of packets, 0 to 1
  lossDown: number;
  streams: Stream[];
}

/** One track on its way in or out. */
export interface Stream {
  mid: string;
  out: boolean;
  audio: boolean;
  codec: string;
  width: number; // 0 for sound and for a picture that rests
  height: number;
  fps: number;
  kbps: number;
  loss: number;
  limited: string; // why less is sent than could be: 'cpu', 'bandwidth' or ''
}

type Stat = Record<string, unknown> & { id: string; type: string; timestamp: number };
export type Stats = Iterable<unknown>;

const number = (value: unknown) => (typeof value === 'number' ? value : 0);
const text = (value: unknown) => (typeof value === 'string' ? value : '');

/** Compares the statistics of now with those of before; the first time everything since the beginning counts. */
export function lineOf(now: Stats, before: Stats = []): Line {
  const stats = new Map<string, Stat>();
  for (const s of now) stats.set((s as Stat).id, s as Stat);
  const old = new Map<string, Stat>();
  for (const s of before) old.set((s as Stat).id, s as Stat);
  const grown = (s: Stat, key: string) => Math.max(0, number(s[key]) - number(old.get(s.id)?.[key]));
  const kbps = (s: Stat, key: string) => {
    const last = old.get(s.id);
    const ms = last ? s.timestamp - last.timestamp : 0;
    return ms > 0 ? (grown(s, key) * 8) / ms : 0;
  };
  const all = [...stats.values()];

  const transport = all.find((s) => s.type === 'transport');
  const pair = stats.get(text(transport?.['selectedCandidatePairId']))
    ?? all.find((s) => s.type === 'candidate-pair' && (s['selected'] === true || (s['nominated'] === true && s['state'] === 'succeeded')));
  const local = stats.get(text(pair?.['localCandidateId']));
  const remote = stats.get(text(pair?.['remoteCandidateId']));

  const streams: Stream[] = [];
  let [lostUp, sentUp, lostDown, gotDown] = [0, 0, 0, 0];
  for (const s of all) {
    if (s.type === 'remote-inbound-rtp') {
      lostUp += grown(s, 'packetsLost');
    } else if (s.type === 'inbound-rtp' || s.type === 'outbound-rtp') {
      const out = s.type === 'outbound-rtp';
      const packets = grown(s, out ? 'packetsSent' : 'packetsReceived');
      const report = out ? all.find((r) => r.type === 'remote-inbound-rtp' && r['localId'] === s.id) : s;
      const lost = report ? grown(report, 'packetsLost') : 0;
      if (out) sentUp += packets;
      else [lostDown, gotDown] = [lostDown + lost, gotDown + packets];
      if (packets === 0) continue;
      const limited = text(s['qualityLimitationReason']);
      streams.push({
        mid: text(s['mid']), out, audio: s['kind'] === 'audio',
        codec: text(stats.get(text(s['codecId']))?.['mimeType']).replace(/^.*\//, ''),
        width: number(s['frameWidth']), height: number(s['frameHeight']), fps: Math.round(number(s['framesPerSecond'])),
        kbps: kbps(s, out ? 'bytesSent' : 'bytesReceived'), loss: share(lost, packets), limited: limited === 'none' ? '' : limited,
      });
    }
  }
  return {
    connected: pair !== undefined,
    path: text(local?.['candidateType']) === 'relay' ? 'relay' : text(remote?.['protocol'] ?? local?.['protocol']) === 'tcp' ? 'tcp' : 'direct',
    local: at(local), remote: at(remote),
    rttMs: typeof pair?.['currentRoundTripTime'] === 'number' ? pair['currentRoundTripTime'] * 1000 : NaN,
    sentKbps: pair ? kbps(pair, 'bytesSent') : 0, receivedKbps: pair ? kbps(pair, 'bytesReceived') : 0,
    lossUp: share(lostUp, sentUp), lossDown: share(lostDown, gotDown), streams,
  };
}

/** With DTX a silent microphone sends so few packets that the loss of one says little about the path. */
const minLossSample = 50;

function share(lost: number, arrived: number): number {
  return lost / Math.max(lost + arrived, minLossSample);
}

function at(candidate: Stat | undefined): string {
  if (!candidate) return '';
  const address = text(candidate['address']) || text(candidate['ip']);
  return address ? `${address.includes(':') ? `[${address}]` : address}:${number(candidate['port'])}` : '';
}

/** What a line is worth to those who talk over it. */
export type Verdict = 'good' | 'slow' | 'lossUp' | 'lossDown' | 'none';

export function verdictOf(line: Line): Verdict {
  if (!line.connected) return 'none';
  if (line.lossDown > 0.03) return 'lossDown';
  if (line.lossUp > 0.03) return 'lossUp';
  return line.rttMs > 300 ? 'slow' : 'good';
}
