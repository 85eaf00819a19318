// Images are stored as small JPEG files, which leaves out their metadata and any active content.

import { concat, toBase64 } from '../account/bytes';
import { Failure } from '../api';
import { measureJpeg } from '../messaging/preview';
import { limits, listPartIds } from './element';
import type { BoardElement } from './element';
import type { Replica } from './replica';

const maxFileBytes = 50 << 20;

function readDataUrl(file: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.addEventListener('loadend', () => (reader.error ? reject(reader.error) : resolve(reader.result as string)));
    reader.readAsDataURL(file);
  });
}

/** Draws an image file on white. `chooseScale` gets the length of its longer side. */
export async function rasterizeImage(file: Blob, chooseScale: (pixels: number) => number): Promise<OffscreenCanvas> {
  // Diagram editors write SVG with foreignObject, which taints Chromium's canvas unless it has a data URL.
  const src = file.type === 'image/svg+xml' ? await readDataUrl(file) : URL.createObjectURL(file);
  const image = Object.assign(new Image(), { src });
  try {
    await image.decode();
    const [width, height] = [image.naturalWidth || 300, image.naturalHeight || 150]; // an SVG file may state no size
    const scale = chooseScale(Math.max(width, height));
    const canvas = new OffscreenCanvas(Math.max(1, Math.round(width * scale)), Math.max(1, Math.round(height * scale)));
    const context = Object.assign(canvas.getContext('2d')!, { fillStyle: '#fff', imageSmoothingQuality: 'high' });
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.drawImage(image, 0, 0, canvas.width, canvas.height);
    return canvas;
  } finally {
    URL.revokeObjectURL(image.src);
  }
}

/** Rejects a file that is too large, or that the browser cannot decode. */
export async function encodeImage(file: Blob): Promise<{ width: number; height: number; parts: Uint8Array[] }> {
  if (file.size > maxFileBytes) throw new Failure('too_large');
  for (let side = limits.imagePixels; ; side *= 0.7) {
    const canvas = await rasterizeImage(file, (pixels) => Math.min(file.type === 'image/svg+xml' ? Infinity : 1, side / pixels));
    const data = new Uint8Array(await (await canvas.convertToBlob({ type: 'image/jpeg', quality: 0.85 })).arrayBuffer());
    const parts = Array.from({ length: Math.ceil(data.length / limits.partBytes) }, (_, i) => data.slice(i * limits.partBytes, (i + 1) * limits.partBytes));
    if (parts.length <= limits.imageParts) return { width: canvas.width, height: canvas.height, parts };
  }
}

const urls = new WeakMap<Uint8Array, string>();

/** Returns a data URL, or an empty string if a piece is missing or the data is not a small JPEG image. */
export function findImageUrl(replica: Replica, element: BoardElement): string {
  const parts = listPartIds(element).map((id) => replica.getFields(id)?.['data']);
  if (!parts.every((part) => part instanceof Uint8Array) || !parts[0]) return '';
  if (!urls.has(parts[0])) {
    const data = concat(...parts);
    const size = measureJpeg(data);
    urls.set(parts[0], size && Math.max(size.width, size.height) <= limits.imagePixels ? `data:image/jpeg;base64,${toBase64(data)}` : '');
  }
  return urls.get(parts[0])!;
}
