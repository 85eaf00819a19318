import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { useStore } from '../../../ui/hooks';
import { language } from '../../../ui/i18n';
import { m } from '../../../ui/text/messaging';
import { runAction, useMessaging, useSelector } from '../context';
import { joinNames, listNames } from '../people/names';

/** Each name costs a lookup in the directory. */
const maxNames = 20;

/** A request replaces all the account's reactions to a message, so each toggle waits for the previous one. */
export function useReactionToggle(space: Space, message: Message): (emoji: string) => void {
  const messaging = useMessaging();
  const queue = useRef<Promise<unknown> | null>(null);
  const toggle = async (emoji: string): Promise<void> => {
    const latest = space.timeline(message.thread).find(message.sequence) ?? message;
    await space.reactions.load(latest);
    const own = [...space.reactions.select(latest)].filter(([, accounts]) => accounts.includes(messaging.client.account)).map(([one]) => one);
    await space.react(latest, ...(own.includes(emoji) ? own.filter((one) => one !== emoji) : [...own, emoji]));
  };
  return (emoji) => {
    queue.current = Promise.resolve(queue.current).then(() => runAction(messaging, toggle(emoji)));
  };
}

/** Loads the reactions that the message does not carry. Until then, each count is marked as a lower bound. */
export function Reactions({ space, message, onToggle }: { space: Space; message: Message; onToggle(emoji: string): void }): VNode | null {
  const { changes } = useMessaging();
  const reactions = useStore(changes, () => space.reactions.select(message)); // useSelector would compare thousands of accounts
  const isLoaded = useSelector(() => space.reactions.isLoaded(message));
  const canLoad = useSelector((client) => client.connected && !space.info.unreachable);
  useEffect(() => {
    if (canLoad) space.reactions.load(message).catch(() => undefined); // the next change or connection repeats it
  }, [space, message, canLoad, isLoaded]);
  return reactions.size === 0 ? null : (
    <div class="msg-reactions">
      {[...reactions.keys()].sort().map((emoji) => (
        <Reaction key={emoji} emoji={emoji} accounts={reactions.get(emoji) ?? []} isPartial={!isLoaded} onClick={() => onToggle(emoji)} />
      ))}
    </div>
  );
}

function Reaction({ emoji, accounts, isPartial, onClick }: { emoji: string; accounts: readonly string[]; isPartial: boolean; onClick(): void }): VNode {
  const { client } = useMessaging();
  const names = useSelector(() => listNames(client, accounts.slice(0, maxNames)));
  const count = accounts.length - names.length;
  const title = count > 0 ? m('reactedMany', { emoji, names: new Intl.ListFormat(language(), { style: 'narrow' }).format(names), count }) : m('reacted', { emoji, names: joinNames(names) });
  return (
    <button class="msg-chip" type="button" data-emoji={emoji} title={title} aria-pressed={accounts.includes(client.account)} onClick={onClick}>
      {emoji} {accounts.length}{isPartial && '+'}
    </button>
  );
}
