// The pinned messages of a space.

import './pins.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { IconButton } from '../../../ui/components/button';
import { Dialog, useCloseDialog } from '../../../ui/components/dialog';
import { Icon } from '../../../ui/components/icon';
import { s } from '../../../ui/text/spaces';
import { runAction, useMessaging, useSelector } from '../context';
import { showDialog } from '../dialogs';
import { moveFocus } from '../keyboard';
import { canPin } from '../permissions';
import { pathOfSpace } from '../route';
import { HitLink } from '../search/hit';

export function PinsBar({ space }: { space: Space }): VNode | null {
  const messaging = useMessaging();
  const count = useSelector(() => space.pinned.length);
  if (count === 0) return null;
  return (
    <button class="msg-pins-bar" type="button" data-action="pins" aria-haspopup="dialog" onClick={() => showDialog(messaging, <PinsDialog space={space} />)}>
      <Icon name="pin" />{s('pins.count', { count })}
    </button>
  );
}

function PinsDialog({ space }: { space: Space }): VNode {
  const messaging = useMessaging();
  const list = useRef<HTMLUListElement>(null);
  const { pinned, canUnpin } = useSelector(() => ({ pinned: space.pinned, canUnpin: canPin(space) }));
  const unpinMessage = (sequence: number): void => {
    list.current?.focus(); // the button is about to disappear
    void runAction(messaging, space.setPinned(sequence, false));
  };
  return (
    <Dialog name="pins" title={s('pins')}>
      <ul ref={list} class="msg-pins" tabIndex={-1} onKeyDown={(e) => moveFocus(e, '.msg-hit')}>
        {pinned.map((sequence) => (
          <li key={sequence}>
            <PinnedMessage space={space} sequence={sequence} />
            {canUnpin && <IconButton icon="close" label={s('unpin')} action="unpin" onClick={() => unpinMessage(sequence)} />}
          </li>
        ))}
      </ul>
      {pinned.length === 0 && <p class="help">{s('pins.none')}</p>}
    </Dialog>
  );
}

function PinnedMessage({ space, sequence }: { space: Space; sequence: number }): VNode {
  const { client } = useMessaging();
  const close = useCloseDialog();
  const [message, setMessage] = useState<Message | null | undefined>(() => space.listLoaded().find((loaded) => loaded.sequence === sequence));
  useLayoutEffect(() => {
    if (!message) void space.fetchMessage(sequence).catch(() => null).then((fetched) => setMessage((changed) => changed ?? fetched));
    return client.on('message', (source, changed) => source === space && changed.sequence === sequence && setMessage(changed));
  }, [space, sequence]);
  if (!message?.content) return <p class="help">{s(message === undefined ? 'browse.loading' : 'pins.unavailable')}</p>;
  return <div onClick={close}><HitLink hit={{ space, message, matches: [] }} path={pathOfSpace(space.id, message.thread, sequence)} isCurrent={false} /></div>;
}
