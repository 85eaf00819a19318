import { ServiceApproval } from '../keys/approval';
import { defineFeaturePage, defineField, t } from './feature';
import { isOn } from './store';

const narrow = { narrow: true };

export default defineFeaturePage({
  id: 'settings-sip', name: 'sip', section: 'telephony', order: 50, feature: 'sip',
  listFields: () => [
    defineField('sip.enabled'), defineField('sip.direct_dial'), defineField('sip.listen', narrow), defineField('sip.tls_listen', narrow),
    defineField('sip.domain', narrow), defineField('sip.public_address', narrow), defineField('sip.first_port'), defineField('sip.last_port'),
    defineField('sip.max_calls'), defineField('sip.cdr_keep_days'),
    defineField('sip.language', { narrow: true, options: [['en', t('english')], ['ja', t('japanese')]] }),
  ],
  above: (list) => isOn(list, 'sip.enabled') && <ServiceApproval service="sip" />,
});
