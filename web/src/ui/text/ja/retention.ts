import type english from '../en/retention';

export default {
  title: 'メッセージの保持期間',
  day: '{count} 日',
  days: '{count} 日',
  expires: 'メッセージとファイルは送信から {period}後に削除されます。',
  forever: 'メッセージとファイルは自動的には削除されません。',
  changedBy: '{date} に {name} さんが変更しました。',
  changed: '{date} に変更されました。',
  'source.space': 'モデレーターが設定した期間です。',
  'source.organization': '組織の設定に従っています。',
  change: '保持期間を変更',
  period: '保持期間',
  'option.organization': '組織の既定値',
  'option.space': '日数を指定',
  field: '保持する日数',
  range: '{min}から {max}の範囲で指定できます。',
  help: 'ピン留めしたものを含め、既存のメッセージにも適用されます。変更はメンバー全員に表示されます。リーガルホールドがある場合は、そちらが優先されます。',
  shorten: '短縮して削除',
  'shorten.title': '保持期間を短縮しますか？',
  'shorten.count': '{text}現時点で対象となるメッセージは {count} 件です。',
  'shorten.text': '送信から {period}を過ぎたメッセージとファイルは 1 時間以内に削除され、どのメンバーも閲覧できなくなります。この操作は元に戻せません。',
} satisfies typeof english;
