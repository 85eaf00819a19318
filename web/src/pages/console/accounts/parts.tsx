// Small components that the pages for accounts, keys and messaging share.

import type { ComponentChildren, VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { Badge, Tabs, accountRoles, common, formatDateTime, pageLink, showToast } from '../ui';
import './parts.css';

const shared = consoleText('accounts/shared');

/** Administrators change accounts and settings, and security officers read them. */
export const administrators = accountRoles({ read: ['security'], write: ['admin', 'operator'] });

/** The server checks each action: some belong to administrators and some to security officers. */
export const accountManagers = accountRoles({ write: ['admin', 'security', 'operator'] });

/** A table cell with a name and a second line. */
export function NameCell({ name, detail, href }: { name: ComponentChildren; detail?: ComponentChildren; href?: string }): VNode {
  return <>{href ? <a href={href}>{name}</a> : name}{detail && <span class="help">{detail}</span>}</>;
}

/** The identity service gives Go's zero time for an account that has never signed in. */
export const formatLastActive = (at: string | undefined): string => (Date.parse(at ?? '') > 0 ? formatDateTime(at) : shared('never'));

/** Joins the first names of a list, and counts the others. */
export function formatNames(names: readonly string[], shown = 3): string {
  const first = names.slice(0, shown).join(', ');
  return names.length > shown ? shared('andMore', { names: first, count: names.length - shown }) : first;
}

export function EnabledBadge({ enabled }: { enabled: boolean | undefined }): VNode {
  return <Badge tone={enabled ? 'good' : 'neutral'}>{common(enabled ? 'enabled' : 'disabled')}</Badge>;
}

export function StateBadge({ state }: { state: 'active' | 'disabled' }): VNode {
  return <Badge tone={state === 'active' ? 'good' : 'danger'}>{shared(`state.${state}`)}</Badge>;
}

export function RoleBadges({ roles }: { roles: readonly string[] }): VNode {
  const shown = roles.length > 1 ? roles.filter((role) => role !== 'member') : roles;
  return <span class="row">{shown.map((role) => <Badge key={role}>{shared.value('role', role)}</Badge>)}</span>;
}

export function OutcomeBadge({ outcome }: { outcome: string }): VNode {
  return <Badge tone={outcome === 'done' ? 'good' : 'danger'}>{shared.value('outcome', outcome)}</Badge>;
}

/** The tabs of a page whose first parameter names the view. The first view has the name ''. */
export function ViewTabs({ page, label, view, views }: { page: string; label: string; view: string; views: readonly (readonly [view: string, label: string] | false)[] }): VNode {
  const tabs = views.filter((entry) => entry !== false).map(([name, text]) => ({ href: name ? pageLink(page, name) : pageLink(page), label: text, current: name === view }));
  return <Tabs label={label} tabs={tabs} />;
}

/** Confirms a saved form with a toast. */
export async function announceSaved(request: Promise<unknown>): Promise<void> {
  await request;
  showToast(common('saved'));
}
