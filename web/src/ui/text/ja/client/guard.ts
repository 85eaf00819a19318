import type english from '../../en/client/guard';

export default {
  'guard.wait.guest': 'お使いのブラウザーはエンドツーエンド暗号化に対応していないため、参加するには、会議全体の暗号化を無効にすることへの主催者の同意が必要です。暗号化したまま参加するには、最新のブラウザーをお使いください。',
  'guard.wait.host': 'お使いのブラウザーはエンドツーエンド暗号化に対応していません。主催者は、自分が参加している間、会議全体の暗号化を無効にできます。その間は、サーバーが会議を見聞きしたり記録したりできます。',
  'guard.join': '暗号化を無効にして参加',
} satisfies typeof english;
