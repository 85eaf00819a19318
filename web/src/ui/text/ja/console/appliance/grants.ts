import type english from '../../../en/console/appliance/grants';
import grantNames from '../../grantnames';

export default {
  ...grantNames,
  title: 'アクセス権',
  description: '発行済みのリンク、トークン、コード、鍵、Webhook の一覧です。発行者のアカウントが無効になると失効します。',
  empty: 'アクセス権はありません',
  kind: '種類',
  issuer: '発行者',
  subject: '対象と範囲',
  created: '発行日',
  expires: '有効期限',
  truncated: '一覧の一部のみを表示しています。種類または発行者で絞り込んでください。',
  applianceOnly: '招待、再設定コード、ボットの鍵、受信 Webhook も表示するには、アカウントでサインインしてください。',
  revokeTitle: '「{name}」を失効させますか？',
  transfer: '移管',
  transferTitle: '「{name}」の移管',
  recipient: '新しい発行者',
  recipientHelp: '以後はこのアカウントに紐づきます。有効なシークレットは、ボットのものを除いてそのまま使えます。失効済みのシークレットは元に戻りません。',
  transferred: 'アクセス権を移管しました',
} satisfies typeof english;
