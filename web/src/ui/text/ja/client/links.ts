import type english from '../../en/client/links';

export default {
  'links.reset': '主催者・視聴リンクをリセット',
  'links.reset.note': 'これまでの主催者用リンクと視聴リンクを無効にします',
  'links.reset.done': '主催者用リンクと視聴リンクがリセットされました。',
  'access.ended.title': 'この会議へのアクセス権がなくなりました',
  'access.ended.account-ended': 'あなたのアカウント、またはリンクを発行したアカウントが無効化または削除されました。',
  'access.ended.device-wiped': 'このデバイス、またはリンクを発行したデバイスのデータが消去されました。',
  'access.ended.signed-out': 'このデバイス、またはリンクを発行したデバイスがサインアウトされました。',
  'access.ended.revoked': '参加に使用したリンクまたはトークンが取り消されました。',
} satisfies typeof english;
