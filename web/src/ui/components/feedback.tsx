// Errors, empty and loading states, badges and toasts.

import type { ComponentChildren, VNode } from 'preact';
import { Failure } from '../../lib/api';
import { ApiError } from '../../pages/console/api/client';
import { Signal, useSignal } from '../signal';
import { reloadQueries } from './query';
import type { Query } from './query';
import { common } from './text';

export type Tone = 'neutral' | 'good' | 'warning' | 'danger';

const codesByStatus: Readonly<Record<number, string>> = {
  400: 'bad_request', 401: 'unauthorized', 403: 'forbidden', 404: 'not_found', 409: 'conflict', 412: 'conflict', 422: 'bad_request', 429: 'busy',
};

/** Returns a translated summary of an error, and the server's explanation, which is in English. */
export function describeError(error: unknown): { summary: string; detail: string } {
  if (!(error instanceof Failure)) return { summary: error instanceof Error ? error.message : String(error), detail: '' };
  const code = (error instanceof ApiError && codesByStatus[error.status]) || error.code;
  const summary = common.value('error', code);
  const lines = code === 'network' ? [] : [error.message, error instanceof ApiError ? error.hint : ''];
  return { summary: summary === code ? common('error.other') : summary, detail: lines.filter(Boolean).join('\n') };
}

export function Notice({ tone = 'neutral', title, children }: { tone?: Tone; title?: string; children?: ComponentChildren }): VNode {
  return (
    <div class={`notice ${tone}`} role={tone === 'danger' ? 'alert' : undefined}>
      {title && <strong>{title}</strong>}
      {children}
    </div>
  );
}

/** Renders nothing if there is no error. A plain Error is shown as it is, so a form can throw a translated message. */
export function ErrorNotice({ error, retry = false }: { error: unknown; retry?: boolean }): VNode | null {
  if (!error) return null;
  const { summary, detail } = describeError(error);
  return (
    <Notice tone="danger" title={summary}>
      {detail && <p class="lines" lang="en">{detail}</p>}
      {retry && <button type="button" class="button small" onClick={reloadQueries}>{common('retry')}</button>}
    </Notice>
  );
}

export function EmptyState({ title, children }: { title: string; children?: ComponentChildren }): VNode {
  return <div class="empty"><strong>{title}</strong>{children && <div>{children}</div>}</div>;
}

export function Loading(): VNode {
  return <div class="empty loading" role="status">{common('loading')}</div>;
}

/** Renders a query's data, or its loading or error state. */
export function Loaded<T>({ query, children }: { query: Query<T>; children: (data: T) => ComponentChildren }): VNode {
  return (
    <>
      <ErrorNotice error={query.error} retry />
      {query.data !== undefined ? children(query.data) : !query.error && <Loading />}
    </>
  );
}

export function Badge({ tone = 'neutral', children }: { tone?: Tone; children: ComponentChildren }): VNode {
  return <span class={`badge ${tone}`}>{children}</span>;
}

const currentToast = new Signal<{ message: string; tone: Tone } | null>(null);
let toastTimer: ReturnType<typeof setTimeout> | undefined;

export function showToast(message: string, tone: Tone = 'neutral'): void {
  currentToast.set({ message, tone });
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => currentToast.set(null), tone === 'danger' ? 12_000 : 4000);
}

export function ToastHost(): VNode {
  const toast = useSignal(currentToast);
  return <div class="toasts" role="status">{toast && <div class={`toast lines ${toast.tone}`}>{toast.message}</div>}</div>;
}
