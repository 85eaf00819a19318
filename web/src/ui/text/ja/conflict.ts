import type english from '../en/conflict';

export default {
  title: 'ほかのユーザーがこの設定を変更したため、保存されませんでした。',
  hint: 'その変更をフォームに反映しました。入力した内容は残っています。確認してから、もう一度保存してください。',
  replacingHint: '双方が変更した項目には、あなたの入力が残っています。もう一度保存すると、相手の値を上書きします。それ以外の変更はフォームに反映しました。',
  adopted: '{label}：{before} → {after}',
  merged: '{label}：{before} → {after}（あなたの変更と統合しました）',
  replaced: '{label}：{before} → {after}（もう一度保存すると、あなたの値で上書きします）',
  on: 'オン',
  off: 'オフ',
  empty: '（なし）',
} satisfies typeof english;
