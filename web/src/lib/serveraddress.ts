// Reports when the selected ICE candidate pair moves to another address of the server. That
// usually means that a node has failed, and the WebSocket may have failed with it.

import { trace } from './trace';

const pollIntervalMs = 1000;

interface Address { readonly address?: string | null; readonly port?: number | null }
interface PairStats { readonly type: string; readonly selected?: boolean; readonly remoteCandidateId?: string }

export class ServerAddressWatch {
  private readonly pc: RTCPeerConnection;
  private readonly moved: () => void;
  private readonly stopped = new AbortController();
  private started = false;
  private current = '';

  constructor(pc: RTCPeerConnection, moved: () => void) {
    this.pc = pc;
    this.moved = moved;
  }

  /** Call once ICE has connected. Later calls do nothing. */
  start(): void {
    const dtls = this.pc.getReceivers()[0]?.transport;
    if (this.started || !dtls) return;
    this.started = true;
    const ice = dtls.iceTransport as RTCIceTransport | undefined;
    if (!ice || typeof ice.getSelectedCandidatePair !== 'function' || ice.onselectedcandidatepairchange === undefined) {
      void this.poll();
      return;
    }
    const read = () => this.update(ice.getSelectedCandidatePair()?.remote);
    ice.addEventListener('selectedcandidatepairchange', read, { signal: this.stopped.signal });
    read();
  }

  stop(): void {
    this.stopped.abort();
  }

  // For browsers that show the selected pair only in their statistics.
  private async poll(): Promise<void> {
    while (!this.stopped.signal.aborted) {
      const report = await this.pc.getStats().catch(() => null);
      const stats = new Map<string, PairStats & Address>();
      report?.forEach((value: PairStats & Address, id) => stats.set(id, value));
      const pair = [...stats.values()].find((s) => s.type === 'candidate-pair' && s.selected);
      this.update(stats.get(pair?.remoteCandidateId ?? ''));
      await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
    }
  }

  private update(remote: Address | null | undefined): void {
    if (!remote || this.stopped.signal.aborted) return;
    const before = this.current;
    this.current = `${remote.address ?? ''}:${remote.port ?? 0}`;
    if (before === '' || before === this.current) return;
    trace('server address changed', this.current);
    this.moved();
  }
}
