import { defineText } from '../i18n';

export const t = defineText({
  unreachable: ['These nodes did not respond, so their data is missing: {nodes}', '次のノードが応答しないため、そのデータは表示されていません: {nodes}'],
});
