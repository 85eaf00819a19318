import type { Attachment } from '../../../lib/messaging/attachment';

export interface Format {
  readonly kind: 'image' | 'video' | 'pdf';
  /** The media type to give the content. No browser runs script in any of these; SVG is absent for that reason. */
  readonly type: string;
}

const formats = new Map<string, Format>([
  ...['png', 'jpeg', 'gif', 'webp', 'avif', 'bmp'].map((name) => [name, { kind: 'image', type: `image/${name}` }] as const),
  ['jpg', { kind: 'image', type: 'image/jpeg' }],
  ...['mp4', 'm4v', 'mov'].map((name) => [name, { kind: 'video', type: 'video/mp4' }] as const),
  ['webm', { kind: 'video', type: 'video/webm' }],
  ['pdf', { kind: 'pdf', type: 'application/octet-stream' }],
]);

/** The viewer holds the whole file. */
const maxBytes = { image: 50 << 20, pdf: 100 << 20, video: 500 << 20 };

/** Returns how the viewer shows a file, or undefined if it does not. */
export function findFormat({ name, type = '', size }: Attachment): Format | undefined {
  const format = formats.get((/\.(\w+)$/.exec(name)?.[1] ?? type.split('/')[1] ?? '').toLowerCase());
  return format && size <= maxBytes[format.kind] ? format : undefined;
}
