// Errors, empty and loading states, and badges.

import { createContext } from 'preact';
import type { ComponentChildren, VNode } from 'preact';
import { useContext } from 'preact/hooks';
import { joinClasses } from '../classes';
import { errorText, findProblem, t } from '../i18n';
import { TranslatedError } from '../translatederror';
import { Icon } from './icon';
import { reloadQueries } from './query';
import type { Query } from './query';

export type Tone = 'neutral' | 'good' | 'warning' | 'danger';

export interface ErrorDescription {
  readonly summary: string;
  /** Translated advice, shown before an untranslated detail. */
  readonly hint?: string;
  readonly detail: string;
  /** Set if the detail is not translated. */
  readonly detailLanguage?: string;
}

/** Turns an error code or a thrown value into text. A page with error codes of its own provides its own function. */
export const ErrorDescriber = createContext((error: unknown): ErrorDescription => {
  if (error instanceof TranslatedError) return { summary: error.message, detail: '' };
  const { message, hint } = errorText(typeof error === 'string' ? error : findProblem(error));
  return { summary: message, detail: hint };
});

interface NoticeProps {
  /** "danger" is announced as an alert. */
  readonly tone?: Tone;
  readonly title?: string;
  readonly onRetry?: () => void;
  readonly hidden?: boolean;
  readonly children?: ComponentChildren;
}

export function Notice({ tone = 'neutral', title, onRetry, hidden, children }: NoticeProps): VNode {
  const isAlert = tone === 'danger';
  return (
    <div class={joinClasses('callout', isAlert ? 'problem' : tone)} role={isAlert ? 'alert' : undefined} hidden={hidden}>
      {isAlert && <Icon name="warning" />}
      <div>{title && <strong>{title}</strong>}{children}</div>
      {onRetry && <button type="button" class="button small" data-action="retry" onClick={() => onRetry()}>{t('over.retry')}</button>}
    </div>
  );
}

/** Renders nothing if there is no error. */
export function ErrorNotice({ error, onRetry }: { error: unknown; onRetry?: () => void }): VNode | null {
  const describeError = useContext(ErrorDescriber);
  if (!error) return null;
  const { summary, hint, detail, detailLanguage } = describeError(error);
  return <Notice tone="danger" title={summary} onRetry={onRetry}>{hint && <span>{hint}</span>}{detail && <span class="multiline" lang={detailLanguage}>{detail}</span>}</Notice>;
}

export function EmptyState({ title, children }: { title: string; children?: ComponentChildren }): VNode {
  return <div class="empty"><strong>{title}</strong>{children && <div>{children}</div>}</div>;
}

export function Loading(): VNode {
  return <div class="empty loading" role="status">{t('control.loading')}</div>;
}

/** Renders a query's data, or its loading or error state. */
export function Loaded<T>({ query, children }: { query: Query<T>; children: (data: T) => ComponentChildren }): VNode {
  return (
    <>
      <ErrorNotice error={query.error} onRetry={reloadQueries} />
      {query.data !== undefined ? children(query.data) : !query.error && <Loading />}
    </>
  );
}

export function Badge({ tone = 'neutral', children }: { tone?: Tone; children: ComponentChildren }): VNode {
  return <span class={`badge ${tone}`}>{children}</span>;
}
