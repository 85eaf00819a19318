import { ServiceApproval } from '../keys/approval';
import { defineFeaturePage, defineField } from './feature';
import { isOn } from './store';

export default defineFeaturePage({
  id: 'settings-captions', name: 'captions', section: 'media', order: 45, feature: 'captions',
  listFields: () => [defineField('captions.connector')],
  above: (list) => isOn(list, 'captions.connector') && <ServiceApproval service="captions" />,
});
