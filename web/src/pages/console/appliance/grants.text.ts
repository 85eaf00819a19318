import { grantText } from '../../../ui/text/grants';
import { defineText } from '../i18n';

export const t = defineText({
  ...grantText,
  title: ['Access grants', 'アクセス権'],
  description: ['Links, tokens, codes, keys and webhooks. Each ends with the account that issued it.', '発行済みのリンク、トークン、コード、鍵、Webhook の一覧です。発行者のアカウントが無効になると失効します。'],
  empty: ['No grants', 'アクセス権はありません'],
  kind: ['Kind', '種類'],
  issuer: ['Issuer', '発行者'],
  subject: ['Subject and scope', '対象と範囲'],
  created: ['Issued', '発行日'],
  expires: ['Expires', '有効期限'],
  truncated: ['Only part of the list is shown. Select a kind or an issuer to see the rest.', '一覧の一部のみを表示しています。種類または発行者で絞り込んでください。'],
  applianceOnly: ['Sign in with an account to also see invitations, reset codes and bot keys.', '招待、再設定コード、ボットの鍵も表示するには、アカウントでサインインしてください。'],
  revokeTitle: ['Revoke “{name}”?', '「{name}」を失効させますか？'],
  transfer: ['Transfer', '移管'],
  transferTitle: ['Transfer “{name}”', '「{name}」の移管'],
  recipient: ['New issuer', '新しい発行者'],
  recipientHelp: [
    'The grant then ends with this account, and works again if it had stopped. Its secret does not change: replace it if the former issuer knows it.',
    '以後はこのアカウントに紐づき、停止していた場合は再び使えるようになります。シークレットは変わらないため、元の発行者が知っている場合は再発行してください。',
  ],
  transferred: ['Grant transferred', 'アクセス権を移管しました'],
});
