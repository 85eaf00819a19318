// The field in which a message is written or edited.

import './composer.css';
import type { RefObject, VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Person } from '../../../lib/messaging/directory';
import type { Space } from '../../../lib/messaging/space';
import { isXmppContact } from '../../../lib/messaging/xmpp';
import { suggestMentions } from '../../../lib/namesearch';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { useStore } from '../../../ui/hooks';
import { historyText } from '../../../ui/text/history';
import { m } from '../../../ui/text/messaging';
import { assistantAccount, suggestAssistant } from '../assistant/mention';
import { useSelector } from '../context';
import { EmojiButton } from '../emoji/button';
import { renderEmojiOption, useEmojiCompletion } from '../emoji/completion';
import { AttachButton, UploadList } from '../files/uploads';
import { QuotedMessage } from '../history/quote';
import { hasTouchKeyboard, isComposing } from '../keyboard';
import { useMentionSearch } from '../members/search';
import { findMentionQuery } from '../mentions';
import { addGroupSuggestions } from '../people/mentionable';
import { OptionList } from '../options';
import { nameOf } from '../people/names';
import { SuggestionList, useSuggestions } from '../people/suggestions';
import { NewBoardButton } from '../whiteboard/cards';
import type { Editor } from './editor';
import { DraftPreview } from './preview';

const maxSuggestions = 6;

interface ComposerProps {
  readonly editor: Editor;
  readonly input: RefObject<HTMLTextAreaElement | null>;
  readonly canAttach: boolean;
  onSent(): void;
}

export function Composer({ editor, input, canAttach, onSent }: ComposerProps): VNode {
  const { space, thread } = editor;
  const draft = useStore(editor.draft);
  const edit = useStore(editor.edit);
  const { text, mentions } = edit ?? draft;
  const canSubmit = useSelector(() => editor.canSubmit);
  useAutoHeight(input, text);

  const insertText = (inserted: string, start?: number): void => {
    const field = input.current;
    if (!field) return;
    field.setRangeText(inserted, start ?? field.selectionStart, field.selectionEnd, 'end');
    field.focus();
    editor.setText(field.value);
  };
  const { suggestions, suggestAtCaret } = useMentionCompletion(space, text, ({ account, name }, start) =>
    insertText(account === assistantAccount ? `@${name} ` : `${mentions.label(account, name)} `, start));
  const emoji = useEmojiCompletion(text, (completed) => editor.setText(completed));
  const offered = emoji.options.selected ? emoji.options : suggestions;
  const handleSubmit = (e: Event): void => {
    e.preventDefault();
    void editor.submit().then((sent) => sent && onSent());
  };
  // The editor has the new text before any render. Preact then never assigns the value, which would end an IME composition.
  const handleInput = (field: HTMLTextAreaElement, { inputType }: InputEvent): void => {
    editor.setText(field.value);
    suggestAtCaret(field);
    if (inputType === 'insertText' || (inputType === 'deleteContentBackward' && emoji.options.selected)) void emoji.completeAtCaret(field);
  };
  const handleKey = (e: KeyboardEvent): void => {
    if (isComposing(e) || e.altKey || offered.handleKey(e)) return;
    if (e.key === 'Enter' && !e.shiftKey && (e.ctrlKey || e.metaKey || !hasTouchKeyboard())) handleSubmit(e);
    else if (e.key === 'Escape' && edit) editor.cancelEdit();
    else if (e.key === 'Escape' && draft.quote) editor.setQuote(null);
    else if (e.key === 'ArrowUp' && text === '' && !edit) editor.editLastMessage();
    else return;
    e.preventDefault();
    e.stopPropagation();
  };

  const label = m(thread ? 'composeReply' : 'compose');
  return (
    <form class="msg-composer" onSubmit={handleSubmit}>
      <TypingIndicator space={space} thread={thread} />
      <SuggestionList label={m('mentionChoices')} suggestions={suggestions} />
      {emoji.options.selected && <OptionList label={historyText('emoji.suggestions')} options={emoji.options} renderItem={renderEmojiOption} />}
      {!edit && draft.quote && (
        <div class="msg-quoting">
          <QuotedMessage space={space} quote={draft.quote} />
          <IconButton icon="close" label={historyText('quote.remove')} action="remove-quote" onClick={() => editor.setQuote(null)} />
        </div>
      )}
      {edit && (
        <div class="msg-editing">
          <Icon name="edit" /><span>{m('editing')}</span>
          <Button small action="cancel-edit" onClick={() => editor.cancelEdit()}>{m('cancel')}</Button>
        </div>
      )}
      {!edit && <UploadList uploads={draft.uploads} onRemove={(upload) => editor.removeUpload(upload)} />}
      <DraftPreview text={text} />
      <div class="msg-input">
        <textarea ref={input} rows={1} aria-label={label} placeholder={label} {...offered.inputAttributes} value={text}
          onInput={(e) => handleInput(e.currentTarget, e)} onCompositionEnd={(e) => void emoji.completeAtCaret(e.currentTarget)}
          onKeyDown={handleKey} onClick={(e) => suggestAtCaret(e.currentTarget)} onBlur={offered.onDismiss} />
        {thread === 0 && text === '' && !isXmppContact(space.info.peer) && <NewBoardButton space={space} />}
        {canAttach && <AttachButton onAttach={(files) => editor.attachFiles(files)} />}
        <EmojiButton label={m('insertEmoji')} action="insert-emoji" onChoose={insertText} />
        <IconButton class="round primary" type="submit" icon="send" label={m(edit ? 'save' : 'send')} action="send" disabled={!canSubmit} onMouseDown={keepKeyboardOpen} />
      </div>
      {thread === 0 && <p class="msg-hint">{m('composeHelp')}</p>}
    </form>
  );
}

const keepKeyboardOpen = (e: Event): void => e.preventDefault();

function TypingIndicator({ space, thread }: { space: Space; thread: number }): VNode {
  const text = useSelector((client) => {
    const [first, second] = client.activity.listTyping(space.id, thread);
    return second ? m('typingMany') : first && m('typingOne', { name: nameOf(client, first) });
  });
  return <p class="msg-typing">{text}</p>;
}

function useAutoHeight(input: ComposerProps['input'], text: string): void {
  useLayoutEffect(() => {
    const field = input.current;
    const box = field?.parentElement;
    if (!field || !box?.offsetParent) return;
    box.style.minHeight = `${box.offsetHeight}px`; // otherwise the measurement would scroll the history
    field.style.height = 'auto';
    if (text) field.style.height = `${field.scrollHeight}px`;
    box.style.minHeight = '';
  }, [text]);
}

/** Suggests members for the mention before the caret, until the text changes by other means than typing. */
function useMentionCompletion(space: Space, text: string, complete: (person: Person, start?: number) => void) {
  const [caret, setCaret] = useState<{ text: string; offset: number } | null>(null);
  const typed = caret?.text === text ? findMentionQuery(text, caret.offset) : null;
  useMentionSearch(space, typed?.query);
  const people = useSelector((client) => (typed ? [...addGroupSuggestions(space, typed.query, findMembers(client, space, typed.query)), ...suggestAssistant(space, typed)] : []));
  const onDismiss = (): void => setCaret(null);
  const onChoose = (person: Person): void => {
    complete(person, typed?.start);
    onDismiss();
  };
  return {
    suggestions: useSuggestions({ people, acceptsTab: true, onChoose, onDismiss }),
    suggestAtCaret: (field: HTMLTextAreaElement) => setCaret({ text: field.value, offset: field.selectionStart }),
  };
}

function findMembers(client: MessagingClient, space: Space, query: string): Person[] {
  const members = (space.members.current ?? []).filter(({ account }) => account !== client.account)
    .map(({ account }) => client.directory.get(account) ?? { account, name: nameOf(client, account), email: '' });
  return suggestMentions(members, query).slice(0, maxSuggestions);
}
