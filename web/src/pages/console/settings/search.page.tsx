import { defineFeaturePage, defineField } from './feature';

export default defineFeaturePage({
  name: 'search', order: 5,
  listFields: () => [defineField('messaging.content_services')],
});
