import type english from '../../en/client/viewerlink';

export default {
  'viewerLink.copied': 'リンクをコピーしました。リンクを無効にするか会議が終了するまで、リンクを知っている人は誰でも視聴できます。',
  'viewerLink.revoked': '視聴リンクを無効にし、鍵を更新しました。',
  'viewerLink.forbidden': '組織またはこの会議のポリシーにより、視聴リンクは作成できません。',
  'viewerLink.ended': '視聴リンクが無効になり、視聴者は配信を見られなくなりました。配信を続けるには、新しいリンクをコピーして共有してください。',
  'viewerLink.removed': '{name} さんは視聴リンクで引き続き視聴できます。防ぐには、リンクを無効にして作成し直してください。',
  'viewerLink.blocks.recording': '{reason}エンドツーエンド暗号化なしで録画するには、先に参加者リストで視聴リンクを無効にしてください。',
  'e2ee.alarm.key': 'このブラウザー宛ての鍵が届いていないか不正なため、使用しません。',
  'error.viewer_link_zero_trust': 'ゼロトラスト会議では視聴リンクを作成できません。',
  'hint.viewer_link_zero_trust': '配信するには、別の会議を作成してください。',
  'error.viewer_link_outdated': '視聴リンクに対応していない古いクライアントの参加者がいます。再読み込みまたは更新を依頼してください。',
  'hint.viewer_link_outdated': 'その後、もう一度お試しください。',
  'error.viewer_link_unencrypted': '会議がエンドツーエンドで暗号化されていないため、暗号化された視聴リンクは作成できません。',
  'hint.viewer_link_unencrypted': '暗号化が再開されてから、もう一度お試しください。',
  'error.viewer_link_pending': '暗号化の準備ができていないため、視聴リンクを利用できません。',
  'hint.viewer_link_pending': 'しばらくしてから、もう一度お試しください。',
  'error.viewer_link_stays': 'サーバーが視聴リンクを削除していません。視聴者が引き続き視聴できる可能性があります。',
  'hint.viewer_link_stays': 'もう一度試すか、会議を終了してください。',
} satisfies typeof english;
