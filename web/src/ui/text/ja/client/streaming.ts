import type english from '../../en/client/streaming';

export default {
  'stream.unapproved': 'この配信先には承認済みの配信中継サービスがないため、配信中はエンドツーエンド暗号化が無効になります。',
  'stream.uncertified': 'サービスが承認済みであることを確認できないか、配信先が一致しないため、配信を開始しませんでした。ストリームキーは渡していません。',
  'stream.unavailable': '利用できる配信中継サービスがありません。しばらくしてからもう一度お試しください。',
  'stream.notLoaded': 'ライブ配信を操作するには、ページを再読み込みしてください。',
  'stream.lost': '配信を引き継げるサービスがないため、ライブ配信は終了しました。',
  'stream.interrupted': 'ライブ配信が {name} に届いていません。接続を試みています…',
  'stream.notResumed': '{name} との接続が切れ、再接続できなかったため、ライブ配信は終了しました。',
  'stream.reason.refused': 'この会議は配信できません。暗号化の設定で禁止されているか、主催者が配信を終了しました。',
  'stream.reason.ended': '主催者が配信を終了しました。',
  'stream.reason.no_ffmpeg': '配信中継サービスのマシンに ffmpeg がインストールされていないため、配信できません。',
  'stream.end.ask': 'ライブ配信を終了しますか？',
} satisfies typeof english;
