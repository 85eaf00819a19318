// The building blocks of a page.

import type { ComponentChildren, VNode } from 'preact';
import { useCanWrite } from '../../../ui/components/access';
import { Badge } from '../../../ui/components/feedback';
import type { Tone } from '../../../ui/components/feedback';
import { common } from '../../../ui/text/common';

interface HeaderProps {
  readonly title: string;
  readonly description?: ComponentChildren;
  /** A link to the parent list, on a detail page. */
  readonly back?: { readonly href: string; readonly label: string };
  /** The page's buttons. */
  readonly children?: ComponentChildren;
}

export function PageHeader({ title, description, back, children }: HeaderProps): VNode {
  const canWrite = useCanWrite();
  return (
    <header class="page-header">
      <div>
        {back && <a class="back" href={back.href}>{back.label}</a>}
        <div class="row"><h1>{title}</h1>{!canWrite && <Badge>{common('readOnly')}</Badge>}</div>
        {description && <p class="muted">{description}</p>}
      </div>
      <div class="row">{children}</div>
    </header>
  );
}

export function Card({ title, description, actions, children }: { title?: string; description?: ComponentChildren; actions?: ComponentChildren; children?: ComponentChildren }): VNode {
  return (
    <section class="card">
      {title && <header><div><h2>{title}</h2>{description && <p class="muted">{description}</p>}</div><div class="row">{actions}</div></header>}
      {children}
    </section>
  );
}

/** Labelled values. Entries that are false are left out. */
export function Details({ items }: { items: readonly (readonly [label: string, value: ComponentChildren] | false)[] }): VNode {
  return <dl class="details">{items.map((item, index) => item && <div key={index}><dt>{item[0]}</dt><dd>{item[1]}</dd></div>)}</dl>;
}

export interface Stat { readonly label: string; readonly value: string; readonly tone?: Tone; readonly href?: string }

/** A row of headline figures. */
export function Stats({ items }: { items: readonly Stat[] }): VNode {
  return (
    <dl class="stats">
      {items.map(({ label, value, tone, href }) => <div key={label} class={tone}><dt>{href ? <a href={href}>{label}</a> : label}</dt><dd>{value}</dd></div>)}
    </dl>
  );
}

/** Links to the views of a page. */
export function Tabs({ label, tabs }: { label: string; tabs: readonly { href: string; label: string; current: boolean }[] }): VNode {
  return <nav class="tabs" aria-label={label}>{tabs.map((tab) => <a key={tab.href} href={tab.href} aria-current={tab.current ? 'page' : undefined}>{tab.label}</a>)}</nav>;
}
