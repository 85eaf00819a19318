import type english from '../../../en/console/keys/audit';

export default {
  title: '鍵の監査ログ',
  description: '鍵管理サービスが記録した、鍵の提供、オフィサーの決定、電子情報開示の検索の履歴です。',
  empty: 'このページに該当する記録はありません',
  searchActor: 'アカウント ID またはオフィサー名',
  client: 'クライアント',
  service: 'サービスの種類',
  via: '連携先の鍵管理サービス',
  resource: 'リソース',
  verify: '整合性を検証',
  intact: 'ハッシュチェーンは正常です（{count} 件を検証）',
  modified: 'ログが改ざんされているか、破損しています。',
  archived: '古い記録 {count} 件はデータベースにないため、このページでは表示も検証もされません。アーカイブの内容は「sotto kms audit list」で確認できます。',
  anchorHelp: 'このアンカーを別の場所に保管してください。「sotto kms audit verify -anchor」に渡すと、データベースの巻き戻しも検出できます。',
  'event.key.release': '鍵の提供',
  'event.disclosure': '電子情報開示とアーカイブ',
  'event.consent': '同意',
  'event.service': 'サービスアカウント',
  'event.officer': 'オフィサー',
  'event.deletion': '鍵の削除',
  'event.session': 'セッション',
} satisfies typeof english;
