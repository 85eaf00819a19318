import type english from '../../../en/console/messaging/retention';

export default {
  title: '保持期間',
  description: 'メッセージとファイルを保持する期間です。リーガルホールドが優先されます。',
  period: 'メッセージの保持期間',
  periodDescription: '期限を過ぎたメッセージは 1 時間ごとに削除されます。',
  expires: '古いメッセージを自動的に削除する',
  days: '保持する日数',
  daysHelp: '送信日時から数えます。既存のメッセージにも適用されます。',
  shortenTitle: '保持期間を短縮しますか？',
  shortenMessage: '送信から {days} 日を過ぎた既存のメッセージは、1 時間以内に削除されます。この操作は元に戻せません。',
  expireNow: '期限切れを今すぐ削除',
  expired: '期限切れのメッセージを {count} 件削除しました',
  erasure: 'ユーザーのコンテンツを消去',
  erasureDescription: '個人データの削除請求を受けた場合などに、ユーザーのメッセージ、ファイル、リアクションをすべてのスペースから削除します。',
  chooseUsers: 'ユーザーを選択…',
  accountHelp: '削除済みのアカウントは「ID@ドメイン」の形式で入力します。',
  eraseWarning: 'この操作は元に戻せません。リーガルホールドの対象は、解除されるまでコピーが保持されます。',
  erase: '消去',
  erased: 'メッセージを {count} 件消去しました',
} satisfies typeof english;
