import type english from '../../../en/console/accounts/groups';

export default {
  title: 'グループ',
  description: '機能のオン／オフ、連絡ルール、ファイルのポリシーは、グループ単位で設定できます。',
  search: '名前で検索',
  empty: 'グループはありません',
  create: 'グループを作成',
  members: 'メンバー',
  noMembers: 'メンバーはいません',
  addMembers: 'メンバーを追加',
  deleteTitle: '{name} を削除しますか？',
  deleteMessage: 'アカウントは残りますが、このグループによって追加されたスペースから外れます。このグループのルールと機能設定は適用されなくなるため、情報バリアが解除される場合があります。同じ名前でグループを作り直しても、引き継がれません。',
  removeTitle: '{name} を {group} から外しますか？',
  removeMessage: 'ユーザーは、このグループによって追加されたスペースから外れます。グループのルールと機能設定は適用されなくなるため、情報バリアが解除される場合があります。',
} satisfies typeof english;
