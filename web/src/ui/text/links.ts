// The texts for resetting a room's links, and for credentials that have ended.

export const linksEn = {
  'links.reset': 'Reset host and viewer links',
  'links.reset.note': 'Earlier host and viewer links stop working',
  'links.reset.done': 'The host and viewer links were reset.',
  'access.ended.title': 'Your access to this meeting has ended',
  'access.ended.account-ended': 'Your account, or the account that gave you access, was disabled or deleted.',
  'access.ended.device-wiped': 'This device, or the device that gave you access, was wiped.',
  'access.ended.signed-out': 'This device, or the device that gave you access, was signed out.',
  'access.ended.revoked': 'The link or token that you joined with was revoked.',
};

export const linksJa: Record<keyof typeof linksEn, string> = {
  'links.reset': '主催者・視聴リンクをリセット',
  'links.reset.note': 'これまでの主催者用リンクと視聴リンクを無効にします',
  'links.reset.done': '主催者用リンクと視聴リンクがリセットされました。',
  'access.ended.title': 'この会議へのアクセス権がなくなりました',
  'access.ended.account-ended': 'あなたのアカウント、またはリンクを発行したアカウントが無効化または削除されました。',
  'access.ended.device-wiped': 'このデバイス、またはリンクを発行したデバイスのデータが消去されました。',
  'access.ended.signed-out': 'このデバイス、またはリンクを発行したデバイスがサインアウトされました。',
  'access.ended.revoked': '参加に使用したリンクまたはトークンが取り消されました。',
};
