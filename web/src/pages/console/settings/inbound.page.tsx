import { defineFeaturePage, defineField } from './feature';

const keys = ['messaging.inbound_listen', 'messaging.inbound_smtp_listen', 'messaging.inbound_lmtp_listen'] as const;

export default defineFeaturePage({ id: 'settings-inbound', name: 'inbound', section: 'messaging', order: 45, feature: 'inbound', listFields: () => keys.map((key) => defineField(key)) });
