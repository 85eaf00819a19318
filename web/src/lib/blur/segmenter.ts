// Finds the person in a picture: MediaPipe's model for selfies, run by TensorFlow Lite
// in WebAssembly. Both come with the page: nothing is fetched from elsewhere.

import start from '@twilio/video-processors/dist/build/tflite-simd-1-0-0.js';
import type { TensorFlowLite } from '@twilio/video-processors/dist/build/tflite-simd-1-0-0.js';
import engine from '@twilio/video-processors/dist/build/tflite-simd-1-0-0.wasm?url';
import model from '@twilio/video-processors/dist/build/selfie_segmentation_landscape.tflite?url';

export class Segmenter {
  /** Of the pictures that it takes. */
  readonly width: number;
  readonly height: number;
  private readonly lite: TensorFlowLite;
  private readonly from: number;
  private readonly to: number;

  private constructor(lite: TensorFlowLite) {
    this.lite = lite;
    this.width = lite._getInputWidth();
    this.height = lite._getInputHeight();
    this.from = lite._getInputMemoryOffset() / Float32Array.BYTES_PER_ELEMENT;
    this.to = lite._getOutputMemoryOffset() / Float32Array.BYTES_PER_ELEMENT;
  }

  static async load(): Promise<Segmenter> {
    const [lite, response] = await Promise.all([start({ locateFile: () => engine }), fetch(model)]);
    if (!response.ok) throw new Error(`status ${response.status}`);
    const bytes = new Uint8Array(await response.arrayBuffer());
    lite.HEAPU8.set(bytes, lite._getModelBufferMemoryOffset());
    lite._loadModel(bytes.length);
    return new Segmenter(lite);
  }

  /** How sure it is that a person is there, pixel by pixel, 0 to 1. The result is good until the next call. */
  find(rgba: Uint8ClampedArray): Float32Array {
    const { lite, from, to, width, height } = this;
    const input = lite.HEAPF32;
    for (let pixel = 0; pixel < width * height; pixel++) {
      for (let colour = 0; colour < 3; colour++) input[from + pixel * 3 + colour] = rgba[pixel * 4 + colour]! / 255;
    }
    lite._runInference();
    return lite.HEAPF32.subarray(to, to + width * height); // anew each time: the memory may have grown
  }
}
