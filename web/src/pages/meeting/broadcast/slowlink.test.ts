import { expect, test } from 'vitest';
import { SlowLinkDetector } from './slowlink';

/** Each word is a poll, with the packets received, the packets lost and the frames decoded since the last. */
function detect(polls: string): string {
  const detector = new SlowLinkDetector();
  const total = { packetsReceived: 0, packetsLost: 0, framesDecoded: 0 };
  return polls.trim().split(' ').map((poll, i) => {
    const [received = 0, lost = 0, frames = 0] = poll.split('/').map(Number);
    total.packetsReceived += received;
    total.packetsLost += lost;
    total.framesDecoded += frames;
    return detector.update(total, 500 * i) ? 'S' : '.';
  }).join('');
}

test.each([
  ['a screen whose frames take seconds', `${'8/0/0 '.repeat(8)}7/0/1 7/0/0 `.repeat(6), /^\.{4}S+$/],
  ['a camera that is paused between attempts', `7/0/1 3/13/3 2/6/0 5/3/2 ${'0/0/0 '.repeat(16)}`.repeat(3), /^\.S+$/],
  ['a link that recovers', `${'8/0/0 '.repeat(6)}${'60/0/15 '.repeat(40)}`, /^\.{4}S{31}\.+$/],
  ['a static screen, with probes', '1/0/1 0/0/0 9/0/0 0/0/0 9/0/0 9/0/0 0/0/0 0/0/0 '.repeat(4), /^\.+$/],
  ['a camera that is paused, with probes', `60/0/15 60/0/15 ${`${'0/0/0 '.repeat(7)}9/0/0 `.repeat(12)}`, /^\.{13}S+$/],
  ['a link that never carries a frame', `0/0/0 ${`9/0/0 ${'0/0/0 '.repeat(7)}`.repeat(12)}`, /^\.{13}S+$/],
  ['a late first key frame', `0/0/0 9/0/0 9/0/0 ${'0/0/0 '.repeat(16)}30/0/0 ${'60/0/15 '.repeat(20)}`, /^\.+$/],
  ['a camera that is turned off', `60/0/15 60/0/15 ${'0/0/0 '.repeat(20)}`, /^\.+$/],
  ['10 % loss', '54/6/15 '.repeat(20), /^\.+$/],
])('%s', (_, polls, expected) => {
  expect(detect(polls)).toMatch(expected);
});
