// Saves the whiteboard of an eDiscovery record as an SVG file.

import { Replica } from '../../../lib/whiteboard/replica';
import { exportBoard } from '../../whiteboard/export';
import type { Discovery, MessageRecord } from './discovery';

/** It skips deletions, so that the elements that a legal hold has kept appear in their last state. Returns the number of unreadable entries. */
export async function saveWhiteboard(discovery: Discovery, record: MessageRecord): Promise<number> {
  const replica = new Replica(() => {});
  let unreadable = 0;
  for await (const { element, content } of discovery.readWhiteboard(record)) {
    try {
      const alone = new Replica(() => {});
      alone.mergeContent(element, content ?? {});
      if (alone.getFields(element)) replica.mergeContent(element, content ?? {});
    } catch {
      unreadable++;
    }
  }
  await exportBoard(replica, `whiteboard-${record.space}-${record.sequence}`, 'svg');
  return unreadable;
}
