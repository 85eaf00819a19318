import { afterEach, expect, test, vi } from 'vitest';
import { Peer } from './peer';
import type { OfferEvent } from '../wire';

afterEach(() => vi.unstubAllGlobals());

test('who waits for a connection that is closed goes on', async () => {
  vi.stubGlobal('MediaStream', class {});
  vi.stubGlobal('RTCPeerConnection', class {
    setRemoteDescription(): Promise<void> { return new Promise(() => {}); } // as browsers do when it is closed meanwhile
    close(): void {}
  });
  const peer = new Peer([], { trackFor: () => null, modeFor: () => '', changed: () => undefined, iceState: () => undefined, serverMoved: () => undefined, failed: () => undefined });
  const answer = peer.answer({ number: 1, sdp: 'v=0', sections: [] } as unknown as OfferEvent);
  const muted = peer.setTrack('microphone', null);
  peer.close();
  await muted;
  expect(await answer).toBe('');
});
