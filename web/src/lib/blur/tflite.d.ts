// The one part of the package that is used has no types of its own.
declare module '@twilio/video-processors/dist/build/tflite-simd-1-0-0.js' {
  /** What emscripten makes of TensorFlow Lite. Offsets are in bytes. */
  export interface TensorFlowLite {
    readonly HEAPU8: Uint8Array;
    readonly HEAPF32: Float32Array;
    _getModelBufferMemoryOffset(): number;
    _loadModel(bytes: number): number;
    _getInputMemoryOffset(): number;
    _getInputWidth(): number;
    _getInputHeight(): number;
    _getOutputMemoryOffset(): number;
    _runInference(): number;
  }
  export default function start(options: { locateFile(name: string): string }): Promise<TensorFlowLite>;
}
