import { ServiceApproval } from '../keys/approval';
import { defineFeaturePage, defineField } from './feature';

export default defineFeaturePage({
  id: 'settings-search', name: 'search', order: 5,
  listFields: () => [defineField('messaging.content_services')],
  above: () => <ServiceApproval service="search" />,
});
