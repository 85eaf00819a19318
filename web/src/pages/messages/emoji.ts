import type { MenuEntry } from '../../ui/components/menu';
import { emojiRows } from '../../ui/text/messaging';

export function listEmojiEntries(choose: (emoji: string) => void): MenuEntry[] {
  return emojiRows.map((row) => ({ row: row.map((emoji) => ({ label: emoji, action: `emoji-${emoji}`, run: () => choose(emoji) })) }));
}
