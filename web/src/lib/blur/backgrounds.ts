// The images that can replace the background.

import { preference } from '../settings';
import dusk from './images/dusk.svg?url';
import hills from './images/hills.svg?url';
import office from './images/office.svg?url';

const maxSide = 1280; // that of the camera
const maxFileBytes = 25 << 20;

/** The URLs of the available images, by name. */
export function listBackgrounds(): Map<string, string> {
  const custom = preference('customBackground');
  return new Map(Object.entries({ office, hills, dusk, ...(custom && { custom }) }));
}

// The result is opaque. Unlike createImageBitmap, an image element also decodes SVG.
async function renderImage(url: string): Promise<HTMLCanvasElement> {
  const image = new Image();
  await new Promise((resolve, reject) => Object.assign(image, { onload: resolve, onerror: reject, src: url }));
  const scale = Math.min(1, maxSide / Math.max(image.width, image.height));
  const canvas = document.createElement('canvas');
  [canvas.width, canvas.height] = [Math.ceil(image.width * scale), Math.ceil(image.height * scale)];
  const context = canvas.getContext('2d')!;
  context.fillStyle = 'white';
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = 'high';
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/** Resolves to null if no image is selected, and rejects if the selected one cannot be loaded. */
export async function loadBackground(): Promise<ImageBitmap | null> {
  const url = listBackgrounds().get(preference('background'));
  return url ? createImageBitmap(await renderImage(url)) : null;
}

/** Converts a user's image into a data URL that is small enough for a preference. */
export async function convertBackground(file: File): Promise<string> {
  if (file.size > maxFileBytes) throw new Error('background: file too large');
  const url = URL.createObjectURL(file);
  try {
    return (await renderImage(url)).toDataURL('image/jpeg', 0.85);
  } finally {
    URL.revokeObjectURL(url);
  }
}
