// Names of the kinds and states of grants in English and Japanese, for the account page and the console.

export const grantText = {
  'kind.admin-token': ['Admin token', '管理トークン'],
  'kind.opener-token': ['Meeting-creation token', '会議作成トークン'],
  'kind.host-token': ['Host link', '主催者用リンク'],
  'kind.viewer-token': ['Viewer link', '視聴用リンク'],
  'kind.ingest-token': ['Encoder token', 'エンコーダー用トークン'],
  'kind.cluster-token': ['Cluster join token', 'クラスター参加トークン'],
  'kind.application-key': ['Application key', 'アプリケーションキー'],
  'kind.webhook': ['Webhook', 'Webhook'],
  'kind.device': ['Device', 'デバイス'],
  'kind.invitation': ['Invitation', '招待'],
  'kind.reset-code': ['Password reset code', 'パスワード再設定コード'],
  'kind.bot-key': ['Bot key', 'ボットの鍵'],
  'kind.oauth-grant': ['Authorized application', '連携中のアプリ'],
  'kind.oauth-client-secret': ['OAuth client secret', 'OAuth クライアントシークレット'],
  'kind.scim-token': ['SCIM token', 'SCIM トークン'],
  'ended.revoked': ['Revoked', '失効済み'],
  'ended.account-ended': ['Issuer disabled or deleted', '発行者が無効または削除済み'],
  'ended.device-wiped': ['Device wiped', 'デバイス消去済み'],
  'ended.signed-out': ['Signed out', 'サインアウト済み'],
  'ended.role-lost': ['Issuer lost a role', '発行者のロールが解除済み'],
  noExpiry: ['No expiry', '無期限'],
  revoke: ['Revoke', '失効'],
  revokeMessage: [
    'It stops working at once, as does everything that was issued with it. Anyone who joined a meeting with it is disconnected. This cannot be undone.',
    'ただちに使えなくなり、これを使って発行されたものも無効になります。これを使って会議に参加している人は切断されます。この操作は取り消せません。',
  ],
  revoked: ['Access revoked', 'アクセス権を失効させました'],
} as const;

export const accountGrantText: Record<string, readonly [string, string]> = {
  ...grantText,
  title: ['Links and tokens', 'リンクとトークン'],
  help: ['Access that you have issued. Revoke any that you no longer need.', 'あなたが発行したアクセス権です。不要になったものは失効させてください。'],
  expires: ['Expires ', '有効期限：'],
  more: ['Show more', 'さらに表示'],
};
