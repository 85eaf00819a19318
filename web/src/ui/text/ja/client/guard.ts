import type english from '../../en/client/guard';

export default {
  'guard.wait.guest': 'お使いのブラウザーはエンドツーエンド暗号化に対応していないため、参加するには、会議全体の暗号化を無効にすることへの主催者の同意が必要です。暗号化したまま参加するには、最新のブラウザーをお使いください。',
  'guard.wait.host': 'お使いのブラウザーはエンドツーエンド暗号化に対応していません。主催者は、自分が参加している間、会議全体の暗号化を無効にできます。その間は、サーバーが会議を見聞きしたり記録したりできます。',
  'guard.join': '暗号化を無効にして参加',
  'guard.knocked': '{name} さんが参加を希望しています（エンドツーエンド暗号化に未対応）',
  'guard.knocked.many': '{count} 人が待機中です（うち暗号化に未対応 {unencrypted} 人）',
  'guard.note': '暗号化に未対応',
  'guard.admit': '許可…',
  'guard.admit.one': '{name} さんの参加を暗号化なしで許可',
  'guard.admit.others': 'ほかの人を許可',
  'guard.price': '暗号化に未対応の人を許可すると、その人が退出するまで、会議全体のエンドツーエンド暗号化が無効になります。その間は、サーバーが会議を見聞きしたり記録したりできます。',
  'guard.allow': '暗号化されない配信',
  'guard.allow.publishers': '暗号化に未対応のエンコーダー（WHIP）を許可',
  'guard.allow.viewers': '暗号化に未対応の視聴者（WHEP）を許可',
  'guard.allow.help': 'この会議にのみ適用されます。接続中は、会議全体のエンドツーエンド暗号化が無効になります。',
} satisfies typeof english;
