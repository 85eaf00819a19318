import type english from '../../../en/console/appliance/configuration';

export default {
  title: 'システム設定',
  description: '各機能は「機能」ページで変更できます。それ以外の項目は、ホスト上でファイルを編集し、Sotto を再読み込みまたは再起動してください。',
  current: '現在の設定値',
  file: '{file}、環境変数、コンソールの設定、既定値を合わせたものです。シークレットは伏せ字で表示されます。',
  noFile: 'このノードは設定ファイルなしで動作しています。シークレットは伏せ字で表示されます。',
  validateTitle: '設定ファイルの検証',
  validateHint: '設定を適用せずに検証します。設定内で指定されたファイルは読み込みません。',
  document: '設定内容（TOML）',
  validate: '検証',
  valid: '設定に問題はありません',
  invalid: '設定にエラーがあります',
  warnings: '警告',
  line: '{line} 行目',
  needsRestart: '次の変更には再起動が必要です',
} satisfies typeof english;
