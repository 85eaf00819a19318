import { expect, test } from 'vitest';
import { lineOf, verdictOf } from './network';

const stats = (seconds: number, lost = 0) => [
  { id: 'T', type: 'transport', timestamp: seconds * 1000, selectedCandidatePairId: 'P' },
  { id: 'P', type: 'candidate-pair', timestamp: seconds * 1000, localCandidateId: 'L', remoteCandidateId: 'R', currentRoundTripTime: 0.042, bytesSent: 125_000 * seconds, bytesReceived: 250_000 * seconds },
  { id: 'L', type: 'local-candidate', timestamp: 0, candidateType: 'host', protocol: 'udp', address: '198.18.0.1', port: 5000 },
  { id: 'R', type: 'remote-candidate', timestamp: 0, candidateType: 'host', protocol: 'udp', address: '2001:db8::1', port: 8443 },
  { id: 'C', type: 'codec', timestamp: 0, mimeType: 'video/VP9' },
  { id: 'I', type: 'inbound-rtp', kind: 'video', mid: '3', codecId: 'C', timestamp: seconds * 1000, packetsReceived: 100 * seconds, packetsLost: lost, bytesReceived: 125_000 * seconds, frameWidth: 640, frameHeight: 360, framesPerSecond: 30 },
  { id: 'O', type: 'outbound-rtp', kind: 'audio', mid: '0', timestamp: seconds * 1000, packetsSent: 50 * seconds, bytesSent: 5000 * seconds },
  { id: 'X', type: 'outbound-rtp', kind: 'video', mid: '1', timestamp: seconds * 1000, packetsSent: 7, bytesSent: 9 },
];

test('the figures are those of the time between two looks', () => {
  const line = lineOf(stats(4), stats(2));
  expect(line).toMatchObject({ connected: true, path: 'direct', local: '198.18.0.1:5000', remote: '[2001:db8::1]:8443', rttMs: 42, sentKbps: 1000, receivedKbps: 2000, lossDown: 0 });
  expect(line.streams).toEqual([
    { mid: '3', out: false, audio: false, codec: 'VP9', width: 640, height: 360, fps: 30, kbps: 1000, loss: 0, limited: '' },
    { mid: '0', out: true, audio: true, codec: '', width: 0, height: 0, fps: 0, kbps: 40, loss: 0, limited: '' },
  ]); // a layer that rests is not there
});

test('loss counts once, and only what is new', () => {
  expect(lineOf(stats(4, 50), stats(2)).lossDown).toBeCloseTo(0.2);
  expect(lineOf(stats(4, 50), stats(2, 50)).lossDown).toBe(0);
  expect(verdictOf(lineOf(stats(4, 50), stats(2)))).toBe('lossDown');
  expect(verdictOf(lineOf(stats(4), stats(2)))).toBe('good');
});

test('without a connection nothing is made up', () => {
  const line = lineOf([]);
  expect(line).toMatchObject({ connected: false, rttMs: NaN, streams: [] });
  expect(verdictOf(line)).toBe('none');
});

test('one lost packet of a silent microphone is no poor connection', () => {
  const rateSilence = (packetsLost: number) =>
    verdictOf(lineOf([...stats(2).slice(0, 4), { id: 'I', type: 'inbound-rtp', kind: 'audio', packetsReceived: 10 - packetsLost, packetsLost }]));
  expect([rateSilence(1), rateSilence(4)]).toEqual(['good', 'lossDown']);
});
