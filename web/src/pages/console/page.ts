// The definition of a page. Every file named `*.page.tsx` under this directory registers its default export.

import type { FunctionComponent } from 'preact';
import type { Principal } from './session';

/** The sections of the navigation, in their order. */
export const sections = ['overview', 'media', 'telephony', 'messaging', 'accounts', 'authentication', 'compliance', 'keys', 'backups', 'logs', 'system'] as const;

export type Access = 'none' | 'read' | 'write';

export interface PageProps {
  /** The route's segments after the page ID. */
  readonly parameters: readonly string[];
}

export interface Page {
  /** The first segment of the route. */
  readonly id: string;
  readonly section: (typeof sections)[number];
  /** The position in the section, lowest first. */
  readonly order: number;
  /** While this feature is off, the navigation omits the page. Its URL still works. */
  readonly feature?: string | undefined;
  readonly title: () => string;
  /** Hides the page or its write controls. This is a convenience: the servers enforce the roles. */
  readonly access: (principal: Principal) => Access;
  readonly component: FunctionComponent<PageProps>;
}

export function definePage(page: Page): Page {
  return page;
}

/** Grants access to accounts by their roles. An admin token gets none, because the identity service and the KMS do not accept it. */
export function accountRoles({ read = [], write = [] }: { read?: readonly string[]; write?: readonly string[] }): Page['access'] {
  return ({ kind, roles }) => {
    if (kind !== 'account') return 'none';
    if (roles.some((role) => write.includes(role))) return 'write';
    return roles.some((role) => read.includes(role)) ? 'read' : 'none';
  };
}

/** Grants access by permissions of the admin API, if the installation has `feature`. Without `write`, the page has nothing to change. */
export function adminPermissions({ read, write = read, feature }: { read: string; write?: string; feature?: string }): Page['access'] {
  return ({ permissions, features }) => {
    if (!permissions.includes(read) || (feature && !features.includes(feature))) return 'none';
    return permissions.includes(write) ? 'write' : 'read';
  };
}

/** Hides the page of a feature that sotto-edge does not include. */
export function unlessEdge(access: Page['access']): Page['access'] {
  return (principal) => (principal.program === 'sotto-edge' ? 'none' : access(principal));
}
