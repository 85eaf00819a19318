import type english from '../../en/client/links';

export default {
  'links.reset': '主催者・視聴リンクをリセット',
  'links.reset.done': '主催者用リンクと視聴リンクがリセットされました。',
  'access.ended.title': 'この会議へのアクセス権がなくなりました',
  'access.ended.account-ended': 'あなたのアカウント、またはリンクを発行したアカウントが無効化または削除されました。',
  'access.ended.device-wiped': 'このデバイス、またはリンクを発行したデバイスのデータが消去されました。',
  'access.ended.signed-out': 'このデバイス、またはリンクを発行したデバイスがサインアウトされました。',
  'access.ended.revoked': '参加に使用したリンクまたはトークンが取り消されました。',
  'access.ended.membership-ended': 'この会議が属する会話のメンバーではなくなりました。',
  'rooms.title': 'ルーム一覧',
  'rooms.manage': 'ルームを管理',
  'space.nonMembers': 'メンバー以外 {count} 人',
  'error.link_replaced': 'このリンクは再発行により無効になりました。',
  'hint.link_replaced': '主催者に新しいリンクを確認してください。',
  'error.room_canceled': 'この会議はキャンセルされました。',
  'hint.room_canceled': '新しいリンクが必要な場合は主催者に連絡してください。',
  'meeting.canceled': 'この会議はキャンセルされました。このまま続けられますが、新しい参加や再参加はできません。',
  'error.room_suspended': 'このルームは利用停止中です。',
  'hint.room_suspended': '所有者のアカウントが無効になっています。担当者に別のリンクを依頼してください。',
} satisfies typeof english;
