// The AudioWorklet of an emergency stream: converts between the context's rate and frames of 20 ms at 8 kHz.

declare const sampleRate: number;
declare class AudioWorkletProcessor { readonly port: MessagePort }
declare function registerProcessor(name: string, processor: new () => AudioWorkletProcessor): void;

const streamRate = 8000;
const frameSamples = 160;
const reserveSamples = 4 * frameSamples;
const maxSamples = 20 * frameSamples;
const fullScale = 32_767;

class StreamProcessor extends AudioWorkletProcessor {
  private readonly received: number[] = [];
  private readonly captured: number[] = [];
  private isPlaying = false;
  /** The position between the samples `previous` and `next`, from 0 to 1. */
  private phase = 0;
  private previous = 0;
  private next = 0;
  private sum = 0;
  private count = 0;

  constructor() {
    super();
    this.port.onmessage = ({ data }: MessageEvent<Int16Array>): void => {
      if (this.received.push(...data) > maxSamples) this.received.splice(0, this.received.length - reserveSamples);
    };
  }

  process(inputs: Float32Array[][], outputs: Float32Array[][]): boolean {
    const input = inputs[0]?.[0];
    const output = outputs[0]?.[0] ?? new Float32Array();
    for (let i = 0; i < output.length; i++) {
      this.sum += input?.[i] ?? 0;
      this.count++;
      this.phase += streamRate / sampleRate;
      if (this.phase >= 1) this.exchangeSample();
      output[i] = (this.previous + (this.next - this.previous) * this.phase) / fullScale;
    }
    return true;
  }

  private exchangeSample(): void {
    this.captured.push(Math.max(-1, Math.min(1, this.sum / this.count)) * fullScale);
    if (this.captured.length === frameSamples) this.port.postMessage(Int16Array.from(this.captured.splice(0)));
    this.phase--;
    this.sum = this.count = 0;
    this.isPlaying = this.received.length >= (this.isPlaying ? 1 : reserveSamples);
    this.previous = this.next;
    this.next = this.isPlaying ? this.received.shift() ?? 0 : 0;
  }
}

registerProcessor('emergency-stream', StreamProcessor);

export {};
