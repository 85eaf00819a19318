// The sections of the admin console, which is one bundle and so loads them all.

import { defineText } from './translate';
import type { Section, Translate } from './translate';

interface Sections {
  'accounts/audit': typeof import('./en/console/accounts/audit');
  'accounts/devicepolicy': typeof import('./en/console/accounts/devicepolicy');
  'accounts/devices': typeof import('./en/console/accounts/devices');
  'accounts/featurelimits': typeof import('./en/console/accounts/featurelimits');
  'accounts/features': typeof import('./en/console/accounts/features');
  'accounts/groups': typeof import('./en/console/accounts/groups');
  'accounts/policies': typeof import('./en/console/accounts/policies');
  'accounts/shared': typeof import('./en/console/accounts/shared');
  'accounts/support': typeof import('./en/console/accounts/support');
  'accounts/transfer': typeof import('./en/console/accounts/transfer');
  'accounts/userimport': typeof import('./en/console/accounts/userimport');
  'accounts/users': typeof import('./en/console/accounts/users');
  'appliance/applications': typeof import('./en/console/appliance/applications');
  'appliance/audit': typeof import('./en/console/appliance/audit');
  'appliance/backups': typeof import('./en/console/appliance/backups');
  'appliance/configuration': typeof import('./en/console/appliance/configuration');
  'appliance/findings': typeof import('./en/console/appliance/findings');
  'appliance/grants': typeof import('./en/console/appliance/grants');
  'appliance/health': typeof import('./en/console/appliance/health');
  'appliance/meetings': typeof import('./en/console/appliance/meetings');
  'appliance/nodes': typeof import('./en/console/appliance/nodes');
  'appliance/recordings': typeof import('./en/console/appliance/recordings');
  'appliance/setup': typeof import('./en/console/appliance/setup');
  'appliance/streamkeys': typeof import('./en/console/appliance/streamkeys');
  'appliance/tokens': typeof import('./en/console/appliance/tokens');
  'appliance/turn': typeof import('./en/console/appliance/turn');
  'appliance/unreachable': typeof import('./en/console/appliance/unreachable');
  'appliance/updates': typeof import('./en/console/appliance/updates');
  'appliance/usage': typeof import('./en/console/appliance/usage');
  'authentication/directories': typeof import('./en/console/authentication/directories');
  'authentication/factors': typeof import('./en/console/authentication/factors');
  'authentication/findings': typeof import('./en/console/authentication/findings');
  'authentication/oauth': typeof import('./en/console/authentication/oauth');
  'authentication/providers': typeof import('./en/console/authentication/providers');
  'authentication/report': typeof import('./en/console/authentication/report');
  'insight/history': typeof import('./en/console/insight/history');
  'insight/logs': typeof import('./en/console/insight/logs');
  'insight/sharing': typeof import('./en/console/insight/sharing');
  'insight/storage': typeof import('./en/console/insight/storage');
  'keys/audit': typeof import('./en/console/keys/audit');
  'keys/consent': typeof import('./en/console/keys/consent');
  'keys/keys': typeof import('./en/console/keys/keys');
  'keys/officers': typeof import('./en/console/keys/officers');
  'keys/providers': typeof import('./en/console/keys/providers');
  'keys/services': typeof import('./en/console/keys/services');
  'keys/signins': typeof import('./en/console/keys/signins');
  'messaging/bots': typeof import('./en/console/messaging/bots');
  'messaging/discovery': typeof import('./en/console/messaging/discovery');
  'messaging/holds': typeof import('./en/console/messaging/holds');
  'messaging/incoming': typeof import('./en/console/messaging/incoming');
  'messaging/monitoring': typeof import('./en/console/messaging/monitoring');
  'messaging/policy': typeof import('./en/console/messaging/policy');
  'messaging/retention': typeof import('./en/console/messaging/retention');
  'messaging/spaces': typeof import('./en/console/messaging/spaces');
  'settings/branding': typeof import('./en/console/settings/branding');
  'settings/card': typeof import('./en/console/settings/card');
  'settings/features': typeof import('./en/console/settings/features');
  'settings/mail': typeof import('./en/console/settings/mail');
  'settings/problems': typeof import('./en/console/settings/problems');
  'shell': typeof import('./en/console/shell');
  'signin': typeof import('./en/console/signin');
  'telephony/accounts': typeof import('./en/console/telephony/accounts');
  'telephony/calls': typeof import('./en/console/telephony/calls');
  'telephony/extensions': typeof import('./en/console/telephony/extensions');
  'telephony/trace': typeof import('./en/console/telephony/trace');
  'telephony/trunkform': typeof import('./en/console/telephony/trunkform');
  'telephony/trunks': typeof import('./en/console/telephony/trunks');
}

const files = Object.entries(import.meta.glob<Section>('./*/console/**/*.ts', { eager: true, import: 'default' }));

/** Returns the translator of one of the console's sections. */
export function consoleText<Name extends keyof Sections>(name: Name): Translate<keyof Sections[Name]['default'] & string> {
  return defineText(Object.fromEntries(files.filter(([path]) => path.endsWith(`/console/${name}.ts`))));
}
