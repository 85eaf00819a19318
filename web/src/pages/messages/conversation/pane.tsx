import type { RefObject, VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import { isXmppContact } from '../../../lib/messaging/xmpp';
import { joinClasses } from '../../../ui/classes';
import { useStore } from '../../../ui/hooks';
import { m } from '../../../ui/text/messaging';
import { Composer } from '../composer/composer';
import { Editor } from '../composer/editor';
import { useMessaging, useSelector } from '../context';
import { useFileDrop } from '../files/drop';
import { MessageList } from '../history/list';
import type { Threads } from '../history/message';
import type { Viewport } from '../history/viewport';
import { isReadOnly } from '../permissions';
import { ReadOnlyNotice } from './notices';
import { useReadTracking } from './readstate';
import { SkippedBanner } from './unread';

interface PaneProps {
  readonly viewport: Viewport;
  readonly threads: Threads | null;
  readonly target: number;
  readonly input: RefObject<HTMLTextAreaElement | null>;
}

/** The history and the composer of a space or a thread. */
export function Pane({ viewport, threads, target, input }: PaneProps): VNode {
  const messaging = useMessaging();
  const { account } = messaging.app;
  const { space, thread } = viewport.loader;
  const editor = useMemo(() => new Editor(messaging, space, thread, () => input.current?.focus()), [space, thread]);
  const host = useMemo(() => ({
    space, threads, edit: (message: Message) => editor.startEdit(message), quote: (message: Message) => editor.setQuote(message),
  }), [editor, threads]);
  const allowsFiles = useStore(account.store, () => account.allows('files'));
  const readOnly = useSelector(() => isReadOnly(space));
  const isEditing = useStore(editor.edit, Boolean); // an edit cannot change the files of a message
  const canAttach = allowsFiles && !readOnly && !isEditing && !isXmppContact(space.info.peer);
  const { isDragging, handlers } = useFileDrop((files) => canAttach && editor.attachFiles(files));
  useReadTracking(viewport);
  return (
    <div class={joinClasses('msg-pane', isDragging && canAttach && 'dropping')} data-drop={m('dropFiles')} {...handlers}>
      <SkippedBanner viewport={viewport} />
      <MessageList viewport={viewport} host={host} target={target} />
      <Composer editor={editor} input={input} canAttach={canAttach} onSent={() => viewport.scrollToEnd()} />
      <ReadOnlyNotice space={space} />
    </div>
  );
}
