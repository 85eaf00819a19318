import './emoji.css';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { IconButton } from '../../../ui/components/button';
import { LoadError, lazy } from '../../../ui/components/lazy';
import { positionMenu } from '../../../ui/components/menu';
import { useUniqueId } from '../../../ui/hooks';

const Picker = lazy(async () => (await import('./picker')).EmojiPicker, LoadError);

/** Opens the emoji picker in a popover. */
export function EmojiButton({ label, action, onChoose }: { label: string; action: string; onChoose(emoji: string): void }): VNode {
  const id = useUniqueId();
  const popover = useRef<HTMLDivElement>(null);
  const [isOpen, setIsOpen] = useState(false);
  const handleChoice = (emoji: string): void => {
    popover.current?.hidePopover(); // first, so that the action can move the focus
    onChoose(emoji);
  };
  return (
    <>
      <IconButton icon="smile" label={label} action={action} popovertarget={id} aria-haspopup="dialog" aria-expanded={isOpen} />
      <div ref={popover} id={id} class="menu emoji-picker" role="dialog" aria-label={label} popover="auto"
        onBeforeToggle={(e) => positionMenu(e.currentTarget)} onToggle={(e) => setIsOpen(e.newState === 'open')} onKeyDown={(e) => e.stopPropagation()}>
        {isOpen && <Picker onChoose={handleChoice} />}
      </div>
    </>
  );
}
