// Makes the preview of an image, and checks one that another member has made.

export const previewType = 'image/jpeg';
const previewPixels = 640;
const previewQuality = 0.8;
const maxImageBytes = 50 << 20;

export interface Dimensions { width: number; height: number }

/** Returns null for a file that is not a raster image that the browser decodes. */
export async function makePreview(file: Blob): Promise<(Dimensions & { image: Blob }) | null> {
  if (!/^image\/(jpeg|png|gif|webp|avif|bmp|heic)$/.test(file.type) || file.size > maxImageBytes) return null;
  let bitmap: ImageBitmap | undefined;
  try {
    bitmap = await createImageBitmap(file);
    const scale = Math.min(1, previewPixels / Math.max(bitmap.width, bitmap.height));
    const [width, height] = [Math.max(1, Math.round(bitmap.width * scale)), Math.max(1, Math.round(bitmap.height * scale))];
    const canvas = new OffscreenCanvas(width, height);
    const context = canvas.getContext('2d')!;
    context.fillStyle = '#fff';
    context.fillRect(0, 0, width, height);
    context.imageSmoothingQuality = 'high';
    context.drawImage(bitmap, 0, 0, width, height);
    return { width, height, image: await canvas.convertToBlob({ type: previewType, quality: previewQuality }) };
  } catch {
    return null;
  } finally {
    bitmap?.close();
  }
}

/**
 * Returns the dimensions in the frame header of a Huffman-coded JPEG image (ITU-T T.81 §B.2.2), or
 * null for other data. A small file can declare an image that exhausts the memory.
 */
export function measureJpeg(data: Uint8Array): Dimensions | null {
  const view = new DataView(data.buffer, data.byteOffset, data.byteLength);
  if (data.length < 2 || view.getUint16(0) !== 0xffd8) return null;
  for (let at = 2; at + 9 <= data.length; at += 2 + view.getUint16(at + 2)) {
    const marker = view.getUint16(at);
    if (marker >= 0xffc0 && marker <= 0xffc2) return { width: view.getUint16(at + 7), height: view.getUint16(at + 5) };
    // A decoder would find another frame header after any marker that has no length.
    const precedesFrame = (marker >= 0xffe0 && marker <= 0xffef) || [0xffc4, 0xffdb, 0xffdd, 0xfffe].includes(marker);
    if (!precedesFrame || view.getUint16(at + 2) < 2) return null;
  }
  return null;
}
