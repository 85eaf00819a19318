// Short messages that appear above the page and disappear by themselves.

import type { ComponentChildren, VNode } from 'preact';
import { useStore } from '../hooks';
import { Signal } from '../signal';

type ToastTone = 'neutral' | 'danger';

const current = new Signal<{ message: string; tone: ToastTone } | null>(null);
let timer: ReturnType<typeof setTimeout> | undefined;

export function showToast(message: string, tone: ToastTone = 'neutral'): void {
  current.set({ message, tone });
  clearTimeout(timer);
  timer = setTimeout(() => current.set(null), tone === 'danger' ? 12_000 : 4000);
}

/** The page's live region. `children` are toasts that the page keeps in its own state. */
export function ToastHost({ children }: { children?: ComponentChildren }): VNode {
  const toast = useStore(current);
  return <div class="notices" role="status" aria-live="polite">{children}{toast && <div class={`notice multiline ${toast.tone}`}>{toast.message}</div>}</div>;
}
