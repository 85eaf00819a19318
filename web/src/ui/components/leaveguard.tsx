// Asks before the user leaves a view that has something which cannot be shown again.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { confirmUnload } from '../../lib/unload';
import { useStore } from '../hooks';
import { Signal } from '../signal';
import { common } from '../text/common';
import { Button } from './button';
import { Dialog } from './dialog';

interface Guard { loss: string | false }

const guards = new Set<Guard>();
const question = new Signal<{ readonly guard: Guard; answer(leaves: boolean): void } | null>(null);

/** While `loss` says what leaving would lose, `confirmLeave` asks, and so does the browser before it unloads the page. */
export function useLeaveGuard(loss: string | false): void {
  const guard = useRef<Guard>({ loss }).current;
  guard.loss = loss;
  useLayoutEffect(() => {
    if (!loss) return;
    const handleUnload = (event: Event): void => confirmUnload(event); // each guard removes only its own listener
    guards.add(guard);
    addEventListener('beforeunload', handleUnload);
    return () => {
      guards.delete(guard);
      removeEventListener('beforeunload', handleUnload);
      if (guards.size === 0) question.get()?.answer(false);
    };
  }, [Boolean(loss)]);
}

/** Calls `leave`, at once if nothing would be lost. Of several open questions, only the last gets an answer. */
export function confirmLeave(leave: () => void, stay?: () => void): void {
  const guard = [...guards].at(-1);
  if (!guard) return leave();
  question.set({
    guard,
    answer(leaves) {
      question.set(null);
      (leaves ? leave : stay)?.();
    },
  });
}

/** Shows the question of `confirmLeave`, above any dialog of the DialogHost. */
export function LeaveDialog(): VNode | null {
  const current = useStore(question);
  return current && (
    <Dialog name="leave" title={common('leaveTitle')} initialFocus={['[data-action="stay"]']} onClose={() => current.answer(false)}>
      <p>{current.guard.loss}</p>
      <div class="row end buttons">
        <Button action="stay" onClick={() => current.answer(false)}>{common('stay')}</Button>
        <Button variant="danger" action="leave" onClick={() => current.answer(true)}>{common('leave')}</Button>
      </div>
    </Dialog>
  );
}
