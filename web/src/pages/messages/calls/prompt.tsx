// The card in which a call rings. It never takes the focus, so typing continues and answers nothing.

import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { IconButton } from '../../../ui/components/button';
import { isComposing } from '../../../ui/keyboard';
import { c } from '../../../ui/text/calls';

/** A modal dialog makes all but its descendants inert, so the card moves into one while it is open. Returns the cleanup. */
function keepOnTop(card: HTMLElement): () => void {
  const home = card.parentElement;
  const placeCard = (): void => {
    const parent = [...document.querySelectorAll(':modal')].at(-1) ?? home;
    if (card.parentElement !== parent) parent?.append(card);
    if (card.isConnected && !card.matches(':popover-open')) card.showPopover();
  };
  const observer = new MutationObserver(placeCard);
  observer.observe(document.body, { subtree: true, childList: true, attributeFilter: ['open'] });
  placeCard();
  return () => {
    observer.disconnect();
    card.remove();
  };
}

export function CallPrompt({ title, onSilence, children }: { title: string; onSilence(): void; children: ComponentChildren }): VNode {
  const card = useRef<HTMLElement>(null);
  useLayoutEffect(() => (card.current ? keepOnTop(card.current) : undefined), []);
  useLayoutEffect(() => {
    const handleKey = (e: KeyboardEvent): void => {
      if (e.key !== 'Escape' || isComposing(e)) return;
      e.preventDefault(); // the dialog, panel or edit below stays open
      e.stopImmediatePropagation();
      onSilence();
    };
    addEventListener('keydown', handleKey, true);
    return () => removeEventListener('keydown', handleKey, true);
  }, [onSilence]);
  return (
    <div class="call-prompt-home">
      <section ref={card} class="call-prompt" popover="manual" role="alert" data-dialog="incoming-call" onMouseDown={(e) => e.preventDefault() /* keeps the focus */}>
        <header><h2>{title}</h2><IconButton icon="close" label={c('silence')} action="silence-call" onClick={onSilence} /></header>
        {children}
      </section>
    </div>
  );
}
