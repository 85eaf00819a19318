import type english from '../en/conflict';

export default {
  title: 'ほかのユーザーがこの設定を変更したため、保存されませんでした。',
  hint: 'その変更をフォームに反映しました。入力した内容は残っています。確認してから、もう一度保存してください。',
  change: '{label}：{before} → {after}',
  sharedChange: '{label}：{before} → {after}（あなたも変更した項目です）',
  on: 'オン',
  off: 'オフ',
  empty: '（なし）',
} satisfies typeof english;
