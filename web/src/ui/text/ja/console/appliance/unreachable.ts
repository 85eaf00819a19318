import type english from '../../../en/console/appliance/unreachable';

export default {
  unreachable: '次のノードが応答しないため、そのデータは表示されていません: {nodes}',
} satisfies typeof english;
