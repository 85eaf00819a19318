// The copy of a transcript in the thread of its recording, where search and other services find it.

import { fromBase64, utf8 } from '../../../lib/account/bytes';
import { Failure } from '../../../lib/api';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { hasCode } from '../../../lib/messaging/transport';
import { formatOffset, openTranscript } from '../../../lib/recordings/transcript';
import type { Cue } from '../../../lib/recordings/transcript';
import { nameSpeaker } from '../../../ui/text/captions';
import { describeRecording, fetchTranscript } from '../../meeting/recordings/api';
import { formatLine, maxPartBytes, readReplies } from './chatcopy';
import type { CopyTarget, Part } from './chatcopy';

/** Room for the label of a cue, so that the parts are the same in every interface language. */
const labelBytes = 64;

/** The appliance deletes the messages with these IDs together with the recording or its card. */
const formatPartId = (recording: string, part: number): string => `transcript_${recording}_${part}`;

export function composeParts(recording: string, cues: readonly Cue[]): Part[] {
  const groups: Cue[][] = [];
  let free = 0;
  for (const cue of cues) {
    const bytes = utf8(JSON.stringify([cue.name, cue.via, cue.text])).length + labelBytes;
    if (bytes > free) {
      groups.push([]);
      free = maxPartBytes;
    }
    groups.at(-1)!.push(cue);
    free -= bytes;
  }
  return groups.map((group, part) => ({
    id: formatPartId(recording, part),
    content: {
      text: group.map((cue) => formatLine({ name: `[${formatOffset(cue.start)}] ${nameSpeaker(cue)}`, text: cue.text })).join('\n'),
      call: { kind: 'transcript', parts: groups.length },
    },
    authors: [...new Set(group.map(({ user }) => user))].filter(Boolean),
    until: 0,
  }));
}

/** Posts the missing parts, unless the first has been deleted. Fails with `unavailable` until all of the recording is readable. */
export async function postTranscriptCopy(space: Space, card: Message, submitPart: CopyTarget['submitPart']): Promise<void> {
  if (card.content?.call?.kind !== 'recording') return;
  const { id: recording, key: fileKey } = card.content.call;
  if ((await describeRecording(recording)).state === 'recording') throw new Failure('unavailable');
  const replies = await readReplies(space, card.sequence);
  const first = replies.get(formatPartId(recording, 0));
  const call = first?.content?.call;
  if (first && (call?.kind !== 'transcript' || replies.has(formatPartId(recording, call.parts - 1)))) return;
  const stored = await fetchTranscript(recording, { space: space.id, message: card.id });
  if (!stored.posted) return; // any member can write a card that names a recording of another space
  if (stored.incomplete) throw new Failure('unavailable');
  const { cues } = await openTranscript(stored, fileKey ? fromBase64(fileKey) : null);
  for (const part of composeParts(recording, cues).filter(({ id }) => !replies.has(id))) {
    await submitPart(part).catch((e: unknown) => { if (!hasCode(e, 'conflict')) throw e; }); // another member has posted it
  }
}
