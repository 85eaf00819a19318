import { defineText } from '../i18n';

export const t = defineText({
  title: ['Retention', '保持期間'],
  description: ['How long messages and their files are kept. A legal hold takes precedence.', 'メッセージとファイルを保持する期間です。リーガルホールドが優先されます。'],
  period: ['Retention period', 'メッセージの保持期間'],
  periodDescription: ['Expired messages are deleted every hour.', '期限を過ぎたメッセージは 1 時間ごとに削除されます。'],
  expires: ['Delete old messages automatically', '古いメッセージを自動的に削除する'],
  days: ['Days to keep a message', '保持する日数'],
  daysHelp: ['Counted from sending. The period also applies to existing messages.', '送信日時から数えます。既存のメッセージにも適用されます。'],
  shortenTitle: ['Shorten the retention period?', '保持期間を短縮しますか？'],
  shortenMessage: ['Existing messages older than {days} days are deleted within an hour. This cannot be undone.', '送信から {days} 日を過ぎた既存のメッセージは、1 時間以内に削除されます。この操作は元に戻せません。'],
  expireNow: ['Delete expired messages now', '期限切れを今すぐ削除'],
  expired: ['Expired messages deleted: {count}', '期限切れのメッセージを {count} 件削除しました'],
  erasure: ['Erase a user’s content', 'ユーザーのコンテンツを消去'],
  erasureDescription: ['Deletes the messages, files and reactions of a user in all spaces, for example after a data protection request.', '個人データの削除請求を受けた場合などに、ユーザーのメッセージ、ファイル、リアクションをすべてのスペースから削除します。'],
  chooseUsers: ['Choose users…', 'ユーザーを選択…'],
  accountHelp: ['For a deleted account, enter ID@DOMAIN.', '削除済みのアカウントは「ID@ドメイン」の形式で入力します。'],
  eraseWarning: ['This cannot be undone. A legal hold keeps a copy until it is released.', 'この操作は元に戻せません。リーガルホールドの対象は、解除されるまでコピーが保持されます。'],
  erase: ['Erase', '消去'],
  erased: ['Messages erased: {count}', 'メッセージを {count} 件消去しました'],
});
