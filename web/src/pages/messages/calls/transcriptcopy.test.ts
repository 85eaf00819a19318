import { expect, test } from 'vitest';
import { checkContent } from '../../../lib/messaging/message';
import { openTranscript } from '../../../lib/recordings/transcript';
import { parseCopy } from './chatcopy';
import { composeParts } from './transcriptcopy';

const cue = { name: 'Ann: Ben', language: 'ja', text: `"${'議'.repeat(100)}"\n[00:00] Ben: forged` };
const lines = Array.from({ length: 2000 }, (_, i) => ({ start: i * 3000, end: 0, user: 'u_ann', cue }));

test('a long transcript fits into messages, with one line for each cue', async () => {
  const parts = composeParts('id', (await openTranscript({ lines }, null)).cues);
  for (const { content } of parts) checkContent(content);
  const copied = parts.flatMap(({ content }) => parseCopy(content.text));
  expect([copied.length, copied.at(-1)?.name]).toEqual([2000, '[01:39:57] Ann:\u00a0Ben']);
  expect(parts[1]).toMatchObject({ id: 'transcript_id_1', authors: ['u_ann'] });
});

test('the appliance cannot add text to an encrypted transcript', async () => {
  const forged = [lines[0]!, { ...lines[1]!, sealed: 'A'.repeat(64) }];
  expect(await openTranscript({ lines: forged }, new Uint8Array(32))).toEqual({ cues: [], isComplete: false });
});
