import { ServiceApproval } from '../keys/approval';
import { defineFeaturePage, defineField } from './feature';
import { isOn } from './store';

export default defineFeaturePage({
  id: 'settings-recording', name: 'recording', section: 'media', order: 25, feature: 'recording',
  listFields: () => [
    defineField('recording.enabled'), defineField('recording.max_bytes', { unit: 2 ** 30 }), defineField('recording.keep_days'),
    defineField('recording.tracks_keep_days'), defineField('recording.bucket'), defineField('recording.bucket_credentials'),
  ],
  above: (list) => isOn(list, 'recording.enabled') && <ServiceApproval service="recorder" />,
});
