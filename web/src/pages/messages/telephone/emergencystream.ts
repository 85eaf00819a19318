// An emergency call without a room (docs/reference/messaging-api.md#emergency-calls-without-the-database).

import { fromBase64, toBase64 } from '../../../lib/account/bytes';
import { AudioSinks } from '../../../lib/meeting/audio';
import { LocalMedia } from '../../../lib/meeting/media';
import { listenForReturn } from '../../../lib/pageevents';
import { confirmUnload } from '../../../lib/unload';
import type { ConnectionHooks } from './connection';
import { parseStatus } from './control';
import type { Command } from './control';
import workletUrl from './streamworklet?worker&url';

const curve = { name: 'ECDH', namedCurve: 'P-256' };
const kinds = { audio: 0, control: 1 };
const senders = { client: 0, gateway: 1 };
const setupTimeoutMs = 15_000;
const stallTimeoutMs = 30_000;
/** About half a second of audio. */
const maxBufferedBytes = 12_000;

async function deriveKey(privateKey: CryptoKey, point: BufferSource): Promise<CryptoKey> {
  const { subtle } = crypto;
  const secret = await subtle.deriveBits({ name: 'ECDH', public: await subtle.importKey('raw', point, curve, false, []) }, privateKey, 256);
  const derivation = { name: 'HKDF', hash: 'SHA-256', salt: new Uint8Array(), info: new TextEncoder().encode('sotto emergency stream') };
  return subtle.deriveKey(derivation, await subtle.importKey('raw', secret, 'HKDF', false, ['deriveKey']), { name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
}

interface StreamHooks extends ConnectionHooks {
  /** The system has muted the microphone, or the microphone works again. */
  interrupted(isInterrupted: boolean): void;
}

export class EmergencyStream {
  private readonly hooks: StreamHooks;
  private readonly context = new AudioContext();
  private readonly filter = new BiquadFilterNode(this.context, { type: 'lowpass', frequency: 3400 });
  private readonly media = new LocalMedia(() => this.watchStep(this.openMicrophone()));
  private readonly sinks = new AudioSinks(document.body, () => undefined); // a page that captures may play
  private readonly closing = new AbortController();
  private readonly counts = { client: 0n, gateway: 0n };
  private microphone: MediaStreamAudioSourceNode | undefined;
  private worklet: AudioWorkletNode | undefined;
  private socket: WebSocket | undefined;
  private key: CryptoKey | undefined;
  private timer: ReturnType<typeof setTimeout> | undefined;
  /** Keeps the messages in the order of their nonces. */
  private queue: Promise<void> = Promise.resolve();
  private sends = true;

  constructor(hooks: StreamHooks, pass: string, number: string) {
    this.hooks = hooks;
    const { signal } = this.closing;
    addEventListener('beforeunload', confirmUnload, { signal });
    addEventListener('pagehide', () => hooks.ended({ reason: '' }), { signal });
    addEventListener('click', () => this.resumeAudio(), { signal });
    this.context.addEventListener('statechange', () => this.resumeAudio(), { signal });
    listenForReturn(() => this.resumeAudio(), signal);
    this.media.onInterruption = () => this.reportInterruption();
    this.media.onStall = () => this.reopenMicrophone();
    this.expectMessage(setupTimeoutMs);
    this.watchStep(this.openAudio().then(() => this.openSocket(pass, number)));
  }

  setAudio(sends: boolean, plays: boolean): void {
    this.sends = sends;
    if (sends && this.media.isInterrupted('microphone')) this.reopenMicrophone();
    this.sinks.mute(!plays);
  }

  sendCommand(command: Command): void {
    this.sendMessage(kinds.control, new TextEncoder().encode(JSON.stringify(command)));
  }

  close(): void {
    if (this.closing.signal.aborted) return;
    this.closing.abort();
    clearTimeout(this.timer);
    this.socket?.close(1000);
    this.media.closeAll();
    this.sinks.sync(new Map());
    void this.context.close();
  }

  private async openMicrophone(): Promise<void> {
    await this.media.open('microphone');
    const track = this.media.track('microphone');
    if (!track) throw new Error('telephone: no microphone');
    this.microphone?.disconnect();
    this.microphone = this.context.createMediaStreamSource(new MediaStream([track]));
    this.microphone.connect(this.filter);
    this.reportInterruption();
  }

  private reportInterruption(): void {
    this.hooks.interrupted(this.media.isInterrupted('microphone'));
  }

  /** The system may still hold the microphone, which must not end the call. */
  private reopenMicrophone(): void {
    if (!this.closing.signal.aborted) this.openMicrophone().catch(() => setTimeout(() => this.reopenMicrophone(), 1000));
  }

  private async openAudio(): Promise<void> {
    await Promise.all([this.openMicrophone(), this.context.audioWorklet.addModule(workletUrl)]);
    this.closing.signal.throwIfAborted();
    const output = this.context.createMediaStreamDestination();
    this.worklet = new AudioWorkletNode(this.context, 'emergency-stream', { channelCount: 1, channelCountMode: 'explicit', outputChannelCount: [1] });
    this.worklet.port.onmessage = ({ data }: MessageEvent<Int16Array>): void => {
      if (!this.sends) data.fill(0);
      if ((this.socket?.bufferedAmount ?? 0) < maxBufferedBytes) this.sendMessage(kinds.audio, new Uint8Array(data.buffer));
    };
    this.filter.connect(this.worklet).connect(output);
    this.sinks.sync(new Map(output.stream.getTracks().map((track) => [track.id, track])));
    this.resumeAudio();
  }

  private resumeAudio(): void {
    this.sinks.resume();
    this.context.resume().catch(() => undefined); // closed meanwhile
  }

  private async openSocket(pass: string, number: string): Promise<void> {
    const { publicKey, privateKey } = await crypto.subtle.generateKey(curve, false, ['deriveBits']);
    const key = toBase64(new Uint8Array(await crypto.subtle.exportKey('raw', publicKey)));
    const { signal } = this.closing;
    signal.throwIfAborted();
    const socket = this.socket = new WebSocket(`${location.origin.replace('http', 'ws')}/api/v1/emergency-call`);
    let partial = '';
    socket.addEventListener('open', () => socket.send(JSON.stringify({ pass, number, key })), { signal });
    socket.addEventListener('close', () => this.queueStep(async () => this.hooks.ended({ reason: 'lost' })), { signal });
    socket.addEventListener('message', ({ data }: MessageEvent<string>) => {
      this.expectMessage(stallTimeoutMs);
      const lines = (partial + data).split('\n');
      partial = lines.pop() ?? '';
      for (const line of lines) this.queueStep(() => this.receiveLine(line, privateKey));
    }, { signal });
  }

  private async receiveLine(line: string, privateKey: CryptoKey): Promise<void> {
    if (!this.key) {
      this.key = await deriveKey(privateKey, fromBase64(line));
      return this.hooks.joined();
    }
    const text = await crypto.subtle.decrypt(this.takeNonce('gateway'), this.key, fromBase64(line));
    if (new Uint8Array(text)[0] === kinds.audio) return this.worklet?.port.postMessage(new Int16Array(text.slice(1)));
    const status = parseStatus(new TextDecoder().decode(text.slice(1)));
    if (status) this.hooks.status(status);
  }

  private sendMessage(kind: number, body: Uint8Array): void {
    this.queueStep(async () => {
      if (!this.key) return;
      const sealed = await crypto.subtle.encrypt(this.takeNonce('client'), this.key, Uint8Array.of(kind, ...body));
      if (this.socket?.readyState === WebSocket.OPEN) this.socket.send(`${toBase64(new Uint8Array(sealed))}\n`);
    });
  }

  private takeNonce(sender: keyof typeof senders): AesGcmParams {
    const iv = new DataView(new ArrayBuffer(12));
    iv.setUint8(0, senders[sender]);
    iv.setBigUint64(4, ++this.counts[sender]);
    return { name: 'AES-GCM', iv };
  }

  private expectMessage(withinMs: number): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.hooks.ended({ reason: 'lost' }), withinMs);
  }

  private queueStep(step: () => Promise<void>): void {
    this.watchStep(this.queue = this.queue.then(step));
  }

  private watchStep(step: Promise<void>): void {
    step.catch(() => this.hooks.ended({ reason: 'lost' }));
  }
}
