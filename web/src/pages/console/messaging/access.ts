// Who may open the pages about messaging.

import type { Page } from '../page';
import { accountRoles, adminPermissions } from '../ui';

export const settingsAccess = adminPermissions({ read: 'messaging:read', write: 'messaging:write', feature: 'messaging' });

const officers = accountRoles({ write: ['compliance'] });

export const complianceAccess: Page['access'] = (principal) => (principal.features.includes('messaging') ? officers(principal) : 'none');
