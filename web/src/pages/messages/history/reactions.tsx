import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { m } from '../../../ui/text/messaging';
import { runAction, useMessaging, useSelector } from '../context';
import { joinNames, listNames } from '../people/names';

/** A request replaces all the account's reactions to a message, so each toggle waits for the previous one. */
export function useReactionToggle(space: Space, message: Message): (emoji: string) => void {
  const messaging = useMessaging();
  const queue = useRef<Promise<unknown> | null>(null);
  return (emoji) => {
    queue.current = Promise.resolve(queue.current).then(() => {
      const latest = space.timeline(message.thread).find(message.sequence) ?? message;
      const own = [...latest.reactions].filter(([, accounts]) => accounts.includes(messaging.client.account)).map(([one]) => one);
      return runAction(messaging, space.react(latest, ...(own.includes(emoji) ? own.filter((one) => one !== emoji) : [...own, emoji])));
    });
  };
}

export function Reactions({ reactions, onToggle }: { reactions: Message['reactions']; onToggle(emoji: string): void }): VNode {
  return (
    <div class="msg-reactions">
      {[...reactions.keys()].sort().map((emoji) => <Reaction key={emoji} emoji={emoji} accounts={reactions.get(emoji) ?? []} onClick={() => onToggle(emoji)} />)}
    </div>
  );
}

function Reaction({ emoji, accounts, onClick }: { emoji: string; accounts: readonly string[]; onClick(): void }): VNode {
  const { client } = useMessaging();
  const names = joinNames(useSelector(() => listNames(client, accounts)));
  return (
    <button class="msg-chip" type="button" data-emoji={emoji} title={m('reacted', { emoji, names })} aria-pressed={accounts.includes(client.account)} onClick={onClick}>
      {emoji} {accounts.length}
    </button>
  );
}
