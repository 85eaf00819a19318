import type english from '../en/offline';

export default {
  offline: 'オフラインです。再接続後に送信します。',
  emergencyFallback: 'この緊急通報は予備の経路を使うため、サーバー側で通話内容を聞かれる可能性があります。折り返しの電話を受けられないことがあるので、別の連絡先も伝えてください。',
  offerFallback: '通常の経路で接続できません。緊急の場合は予備の経路で発信してください。サーバー側で通話内容を聞かれる可能性があります。',
  confirmEmergency: '緊急通報として発信',
  'site.banner': '拠点間の接続が切れています。メッセージは復旧後に送信します。',
  'site.details': '詳細',
  'site.title': 'メイン拠点との接続が切れています',
  'site.autonomous': 'この拠点内では、会議の開始と参加、卓上電話の利用ができます。参加者が未確認と表示されることがあります。',
  'site.cut-off': '進行中の会議は、この拠点の参加者だけで続けられます。新しい会議は開始できません。',
  'site.unavailable': 'メッセージの受信、会話からの通話、ファイル、検索、録画、会議の予約、アカウント設定は利用できません。作成したメッセージは、接続の復旧後に送信されます。',
  'site.staySignedIn': '復旧するまで再サインインできないため、サインアウトしないでください。',
  'site.inMeeting': '拠点間の接続が切れました。復旧すると、他の拠点の参加者と自動的に合流します。',
  outdated: 'Sotto が更新されました。',
  reload: '再読み込み',
  install: 'Sotto をインストール',
} satisfies typeof english;
