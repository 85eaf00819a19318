import type english from '../en/whiteboardentry';

export default {
  'board.inUse': 'ホワイトボードに書き込みがあります。',
  'board.open': '開く',
  'board.present': '発表する',
  'board.presentHelp': 'ホワイトボードを全員の画面に表示できます。録画に含まれるのは発表している間だけです。',
  'board.presenting': '発表中です。全員に同じ範囲が表示されます。',
  'board.presentingRecorded': '全員があなたの表示範囲を見ています。録画にも含まれます。',
  'board.presentingUnrecorded': '全員があなたの表示範囲を見ていますが、録画には含まれません。',
  'board.stopPresenting': '発表を終了',
  'board.presentedBy': '{name} さんがホワイトボードで発表しています。',
  'board.endedByScreen': '画面共有が始まったため、ホワイトボードの発表を終了しました。',
  'board.new': '新しいホワイトボード',
  'board.name': '名前',
  'board.create': '作成',
} satisfies typeof english;
