import { defineFeaturePage, defineField } from './feature';

export default defineFeaturePage({
  name: 'recording', order: 10,
  listFields: () => [
    defineField('recording.enabled'), defineField('recording.max_bytes', { unit: 2 ** 30 }), defineField('recording.keep_days'),
    defineField('recording.bucket'), defineField('recording.bucket_credentials'),
  ],
});
