// Interface text of recording through the connector. The tables in en.ts and ja.ts include it.

export const recorderEn = {
  'recorder.absent.off': 'Encrypted recording is turned off on this server.',
  'recorder.absent.unapproved': 'Your organization has not approved the encrypted recorder yet. Ask your administrator.',
  'recorder.absent.unreachable': 'The encrypted recorder is not responding. You can try again later.',
  'recorder.absent.unencrypted': 'The encrypted recorder cannot join while end-to-end encryption is off.',
  'recorder.required': 'This meeting requires end-to-end encryption and cannot be recorded now. {reason}',
  'recorder.guest': 'You are not signed in, so this recording will have no video for you to play. Only your administrator can export it.',
  'recorder.lost': 'The recorder is reconnecting. Until this warning disappears, the recording may have gaps.',
  'recorder.novideo': 'Recording continues, but the recorder does not have the key for your video. Unless this warning disappears, only your administrator can export this part.',
  'recorder.failed': 'Recording stopped: the recorder failed or could not be reached. Anything recorded until now is kept.',
  'recorder.sponsorLeft': 'Recording stopped: it was interrupted, and the host who started it is no longer here to resume it. What was recorded is kept.',
  'recorder.saved.video': 'Recording stopped. The video is being prepared and will be under Recordings.',
  'recorder.saved.escrow': 'Recording stopped. It is encrypted, and your administrator can export it.',
};

export const recorderJa: Record<keyof typeof recorderEn, string> = {
  'recorder.absent.off': 'このサーバーでは暗号化録画が無効になっています。',
  'recorder.absent.unapproved': '暗号化録画のレコーダーが組織でまだ承認されていません。管理者にお問い合わせください。',
  'recorder.absent.unreachable': '暗号化録画のレコーダーが応答しません。しばらくしてからもう一度お試しください。',
  'recorder.absent.unencrypted': 'エンドツーエンド暗号化が無効の間は、暗号化録画のレコーダーを利用できません。',
  'recorder.required': 'この会議はエンドツーエンド暗号化が必須のため、現在は録画できません。{reason}',
  'recorder.guest': 'サインインしていないため、この録画は動画として再生できません。書き出せるのは管理者だけです。',
  'recorder.lost': 'レコーダーが再接続中です。この警告が消えるまでは、録画の一部が欠けることがあります。',
  'recorder.novideo': '録画は続いていますが、動画用の鍵をレコーダーに渡せていません。この警告が消えない場合、この部分を書き出せるのは管理者だけです。',
  'recorder.failed': 'レコーダーで障害が発生したか接続できないため、録画を停止しました。ここまでの録画は保存されています。',
  'recorder.sponsorLeft': '録画が中断され、開始した主催者が退出しているため再開できませんでした。ここまでの録画は保存されています。',
  'recorder.saved.video': '録画を停止しました。動画は準備ができしだい［録画一覧］に表示されます。',
  'recorder.saved.escrow': '録画を停止しました。録画は暗号化されており、管理者が書き出せます。',
};
