import { defineText } from '../i18n';

export const t = defineText({
  title: ['Key audit log', '鍵の監査ログ'],
  description: ['Key releases, officer decisions and eDiscovery queries, as recorded by the key service.', '鍵管理サービスが記録した、鍵の提供、オフィサーの決定、電子情報開示の検索の履歴です。'],
  empty: ['No matching records on this page', 'このページに該当する記録はありません'],
  searchActor: ['Account ID or officer name', 'アカウント ID またはオフィサー名'],
  client: ['Client', 'クライアント'],
  service: ['Service type', 'サービスの種類'],
  via: ['Federated key service', '連携先の鍵管理サービス'],
  resource: ['Resource', 'リソース'],
  verify: ['Verify integrity', '整合性を検証'],
  intact: ['The hash chain is intact. Records verified: {count}', 'ハッシュチェーンは正常です（{count} 件を検証）'],
  modified: ['The log has been modified or is damaged.', 'ログが改ざんされているか、破損しています。'],
  anchorHelp: ['Keep this anchor elsewhere. With it, “sotto kms audit verify -anchor” also detects a rolled-back database.', 'このアンカーを別の場所に保管してください。「sotto kms audit verify -anchor」に渡すと、データベースの巻き戻しも検出できます。'],
  'event.key.release': ['Key releases', '鍵の提供'],
  'event.disclosure': ['eDiscovery and archives', '電子情報開示とアーカイブ'],
  'event.consent': ['Consent', '同意'],
  'event.service': ['Service accounts', 'サービスアカウント'],
  'event.officer': ['Officers', 'オフィサー'],
  'event.deletion': ['Key deletions', '鍵の削除'],
  'event.session': ['Sessions', 'セッション'],
});
