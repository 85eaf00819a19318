// A viewer's rejoin token, which the tab keeps through a reload and a stay on the stage
// (docs/reference/whip.md#the-viewers-feed).

import { readTab, writeTab } from '../settings';

const formatKey = (reference: string): string => `pass.viewer.${reference}`;

let latest = { reference: '', token: '' }; // also serves a tab without storage

export function readViewerRejoin(reference: string): string {
  return latest.reference === reference ? latest.token : readTab(formatKey(reference));
}

export function storeViewerRejoin(reference: string, token: string): void {
  latest = { reference, token };
  writeTab(formatKey(reference), token);
}
