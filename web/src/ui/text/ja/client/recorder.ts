import type english from '../../en/client/recorder';

export default {
  'recorder.absent.off': 'このサーバーでは暗号化録画が無効になっています。',
  'recorder.absent.unapproved': '暗号化録画のレコーダーが組織でまだ承認されていません。管理者にお問い合わせください。',
  'recorder.absent.unreachable': '暗号化録画のレコーダーが応答しません。しばらくしてからもう一度お試しください。',
  'recorder.absent.unencrypted': 'エンドツーエンド暗号化が無効の間は、暗号化録画のレコーダーを利用できません。',
  'recorder.required': 'この会議はエンドツーエンド暗号化が必須のため、現在は録画できません。{reason}',
  'recorder.guest': 'サインインしていないため、この録画は動画として再生できません。書き出せるのは管理者だけです。',
  'recorder.failed': 'レコーダーで障害が発生したか接続できないため、録画を停止しました。ここまでの録画は保存されています。',
  'recorder.starterRemoved': '録画を開始した主催者がこの会議に参加できなくなったため、録画を停止しました。',
  'recorder.sponsorLeft': '録画が中断され、開始した主催者が退出しているため再開できませんでした。ここまでの録画は保存されています。',
  'recorder.saved.video': '録画を停止しました。動画は準備ができしだい［録画一覧］に表示されます。',
  'recorder.saved.escrow': '録画を停止しました。録画は暗号化されており、管理者が書き出せます。',
} satisfies typeof english;
