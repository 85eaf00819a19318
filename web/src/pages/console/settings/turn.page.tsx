import { defineFeaturePage, defineField } from './feature';

const narrow = { narrow: true };
const megabits = { unit: 125_000 };

export default defineFeaturePage({
  id: 'settings-turn', name: 'turn', section: 'media', order: 35, feature: 'turn',
  listFields: () => [
    defineField('turn.enabled'), defineField('turn.shared_ports'), defineField('turn.listen', narrow), defineField('turn.tls_listen', narrow),
    defineField('turn.first_port'), defineField('turn.last_port'), defineField('turn.allocations'), defineField('turn.user_allocations'),
    defineField('turn.total_bytes_per_second', megabits), defineField('turn.user_bytes_per_second', megabits),
    defineField('turn.realm', narrow), defineField('turn.users'), defineField('turn.secrets'),
  ],
});
