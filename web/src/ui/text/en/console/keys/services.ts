export default {
  title: 'Connected services',
  description: 'These services exchange decrypted content with other systems of your organization. Officers approve each service and every change of its settings.',
  notConfigured: 'No settings yet.',
  failing: 'This service is not working',
  edit: 'Edit settings',
  editTitle: 'Settings: {name}',
  warning: 'Once approved, the server in these settings receives decrypted content.',
  tooLong: 'The settings are too long. Enter only the root certificate of the CA.',
  save: 'Save',
  saved: 'Settings saved',
  show: 'Show',
  pending: '{officer} has requested a change. A second officer must approve it.',
  review: 'Review',
  reject: 'Reject',
  approveTitle: 'Approve these settings?',
  remove: 'Remove settings',
  removeTitle: 'Remove the settings of “{name}”?',
  removeMessage: 'The service stops using its server. New settings take a new approval.',
  // Shared fields. The key field.SERVICE.NAME takes precedence over field.NAME.
  'field.url': 'URL',
  'field.model': 'Model',
  'field.api-key': 'API key',
  'field.roots': 'CA certificate (PEM)',
  'help.roots': 'Needed only if the server uses a private CA.',
  'field.allow-http': 'Allow HTTP without TLS',
  'help.allow-http': 'Content then crosses the network unencrypted.',
  'field.mail.domain': 'Domain of the addresses',
  'help.mail.domain': 'For example spaces.example.org. Its email must reach the inbound service.',

  // Assistant
  'help.assistant.url': 'An OpenAI-compatible API, such as http://127.0.0.1:11434/v1. Without one, the assistant handles only meetings.',
  'field.assistant.context-tokens': 'Context size (tokens)',
  'help.assistant.context-tokens': 'At most the server’s own. Longer conversations are summarized in parts.',
  'field.assistant.timeout-seconds': 'Request timeout (seconds)',

  // Calendar
  'field.caldav.url': 'CalDAV server URL',
  'help.caldav.url': 'Each user signs in to this server under “Calendar settings” on the home page.',
  'field.caldav.interval': 'Synchronization interval (seconds)',

  // Captions

  // XMPP
  'field.xmpp.server': 'XMPP server',
  'help.xmpp.server': 'Host and port for components, such as 127.0.0.1:5347.',
  'field.xmpp.domain': 'Component domain',
  'help.xmpp.domain': 'Users get addresses in it, such as alice@sotto.example.org.',
  'field.xmpp.secret': 'Component secret',
  'field.xmpp.contact-domains': 'Domains of contacts',
  'help.xmpp.contact-domains': 'Separate them with commas, or enter * for all. Also allow external communication with xmpp.invalid in the messaging policy.',
  'field.xmpp.mail-domain': 'Email domain of your users',
  'help.xmpp.mail-domain': 'It is omitted from their XMPP addresses. The default is the organization’s domain.',
  'field.xmpp.replies-only': 'Only your users can start conversations',
  'field.xmpp.tls': 'Connect with TLS',
  'field.xmpp.allow-plaintext': 'Allow a remote server without TLS',
  'help.xmpp.allow-plaintext': 'Messages then cross the network unencrypted.',
};
