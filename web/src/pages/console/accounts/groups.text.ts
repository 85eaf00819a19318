import { defineText } from '../i18n';

export const t = defineText({
  title: ['Groups', 'グループ'],
  description: ['Feature switches, contact rules and file policies can apply to groups.', '機能のオン／オフ、連絡ルール、ファイルのポリシーは、グループ単位で設定できます。'],
  search: ['Search by name', '名前で検索'],
  empty: ['No groups', 'グループはありません'],
  create: ['Create group', 'グループを作成'],
  members: ['Members', 'メンバー'],
  noMembers: ['No members', 'メンバーはいません'],
  addMembers: ['Add members', 'メンバーを追加'],
  deleteTitle: ['Delete {name}?', '{name} を削除しますか？'],
  deleteMessage: ['The accounts stay. Rules and switches for this group no longer apply to them, which can lift an information barrier.', 'アカウントは残ります。このグループのルールと機能設定は適用されなくなるため、情報バリアが解除される場合があります。'],
});
