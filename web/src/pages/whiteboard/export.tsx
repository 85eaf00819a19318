// Saves a whiteboard as a file, on white in either theme.

import { render } from 'preact';
import { findImageUrl, rasterizeImage } from '../../lib/whiteboard/images';
import type { Replica } from '../../lib/whiteboard/replica';
import { saveFile } from '../messages/saving';
import { growBox, measureElement, toAttributes, uniteBoxes } from './layout';
import { darkInk, drawShape } from './shapes';

const margin = 32;
const maxPixels = 4096; // of a side; the largest canvas on iOS

/** Returns an SVG file of an area, by default the whole drawing. */
export function serializeBoard(replica: Replica, box = growBox(uniteBoxes(replica.elements.map(measureElement)), margin), scale = 1): Blob {
  const container = document.createElement('div');
  render((
    <svg viewBox={box.join(' ')} width={box[2] * scale} height={box[3] * scale} {...{ color: darkInk }}>
      <rect {...toAttributes(box)} fill="#fff" />
      {replica.elements.map((element) => drawShape(element, findImageUrl(replica, element)))}
    </svg>
  ), container);
  for (const text of container.querySelectorAll('text')) text.setAttributeNS('http://www.w3.org/XML/1998/namespace', 'xml:space', 'preserve');
  return new Blob([new XMLSerializer().serializeToString(container.firstChild!)], { type: 'image/svg+xml' });
}

export async function exportBoard(replica: Replica, title: string, format: 'png' | 'svg'): Promise<void> {
  const svg = serializeBoard(replica);
  const file = format === 'svg' ? svg : await (await rasterizeImage(svg, (pixels) => Math.min(2, maxPixels / pixels))).convertToBlob();
  await saveFile({ name: `${title}.${format}`, size: file.size }, file.stream(), new AbortController().signal);
}
