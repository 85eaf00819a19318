// Converts a logo in the browser, so that the service receives only a small PNG image.

const maxFileBytes = 10 << 20;
const maxWidth = 480;
const maxHeight = 128;
/** In base64, within the size limit of a request. */
const maxEncodedLength = 56_000;

async function decodeImage(file: Blob): Promise<HTMLImageElement> {
  const reader = new FileReader();
  await new Promise((resolve) => {
    reader.addEventListener('loadend', resolve);
    reader.readAsDataURL(file);
  });
  const image = Object.assign(new Image(), { src: reader.result as string }); // as an image, SVG runs no script and loads nothing
  await image.decode();
  return image;
}

/** Returns a PNG image in base64, or undefined if the file is too large or not an image. */
export async function convertLogo(file: Blob): Promise<string | undefined> {
  const image = file.size > maxFileBytes ? undefined : await decodeImage(file).catch(() => undefined);
  if (!image?.naturalWidth || !image.naturalHeight) return undefined;
  const canvas = document.createElement('canvas');
  for (let scale = Math.min(maxWidth / image.naturalWidth, maxHeight / image.naturalHeight); ; scale *= 0.8) {
    canvas.width = Math.max(1, Math.round(scale * image.naturalWidth));
    canvas.height = Math.max(1, Math.round(scale * image.naturalHeight));
    Object.assign(canvas.getContext('2d')!, { imageSmoothingQuality: 'high' }).drawImage(image, 0, 0, canvas.width, canvas.height);
    const encoded = canvas.toDataURL('image/png').split(',')[1] ?? '';
    if (encoded.length <= maxEncodedLength) return encoded;
  }
}
