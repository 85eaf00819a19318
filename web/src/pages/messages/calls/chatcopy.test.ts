import { expect, test } from 'vitest';
import { Failure } from '../../../lib/api';
import { parseCallContent } from '../../../lib/messaging/callcontent';
import { checkContent } from '../../../lib/messaging/message';
import type { Message } from '../../../lib/messaging/message';
import type { ChatLine } from '../../../lib/wire';
import { parseCopy, postChatCopy } from './chatcopy';

const card = { id: 'card', sequence: 1 };
const toLines = (texts: string[]): ChatLine[] => texts.map((text, i) => ({ id: `c${i}`, at: i, from: 'p', name: 'Ann', text }));

function createThread() {
  const replies: Message[] = [];
  const space: Parameters<typeof postChatCopy>[0] = {
    history: async () => ({ messages: [...replies], more: false }),
    async submitPart({ id, content }) {
      checkContent(content);
      if (replies.some((reply) => reply.id === id)) throw new Failure('conflict');
      replies.push({ id, content } as Message);
      return replies.at(-1)!;
    },
  };
  return { space, replies, read: () => replies.flatMap((reply) => parseCopy(reply.content?.text ?? '')) };
}

test('members who post overlapping copies of any text store each line once, unaltered', async () => {
  const alphabet = ['\n', '  ', ' ', ': ', 'Bob', '"', '\\', '*', '議', '😄', '\u2028'];
  let seed = 1;
  const pick = (count: number): number => (seed = seed * 48271 % 0x7fffffff) % count;
  const lines = toLines(Array.from({ length: 500 }, () => Array.from({ length: pick(400) }, () => alphabet[pick(alphabet.length)]).join('')));
  const { space, replies, read } = createThread();
  await Promise.all([30, 500, 300].map((count) => postChatCopy(space, card, lines.slice(0, count))));
  expect(replies.length).toBeGreaterThan(3);
  expect(read()).toEqual(lines.map(({ name, text }) => ({ name, text })));
});

test('a deleted copy is not posted again', async () => {
  const { space, replies } = createThread();
  await postChatCopy(space, card, toLines(['one']));
  replies[0] = { ...replies[0]!, content: null, deleted: true };
  await postChatCopy(space, card, toLines(['one', 'two']));
  expect(replies).toHaveLength(1);
});

test('malformed call content is ignored', () => {
  const values = [null, 1, 'card', [], { kind: 'other' }, { kind: 'chat', lines: 'a' }, ...['', 'A'.repeat(43)].map((key) => ({ kind: 'recording', id: '../delete', key }))];
  expect(values.map(parseCallContent).filter(Boolean)).toEqual([]);
});
