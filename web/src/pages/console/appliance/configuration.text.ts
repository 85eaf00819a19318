import { defineText } from '../i18n';

export const t = defineText({
  title: ['Configuration', 'システム設定'],
  description: ['The configuration file is the only source of these settings. Edit it on the host, then reload or restart Sotto.', 'これらの設定は設定ファイルでのみ変更できます。ホスト上でファイルを編集し、Sotto を再読み込みまたは再起動してください。'],
  current: ['Values in effect', '現在の設定値'],
  file: ['From {file} and the defaults. Secrets are masked.', '{file} と既定値を合わせたものです。シークレットは伏せ字で表示されます。'],
  noFile: ['This node runs without a configuration file. Secrets are masked.', 'このノードは設定ファイルなしで動作しています。シークレットは伏せ字で表示されます。'],
  validateTitle: ['Validate a file', '設定ファイルの検証'],
  validateHint: ['Checks a configuration without applying it or opening the files that it names.', '設定を適用せずに検証します。設定内で指定されたファイルは読み込みません。'],
  document: ['Configuration (TOML)', '設定内容（TOML）'],
  validate: ['Validate', '検証'],
  valid: ['The configuration is valid', '設定に問題はありません'],
  invalid: ['The configuration has errors', '設定にエラーがあります'],
  warnings: ['Warnings', '警告'],
  line: ['Line {line}', '{line} 行目'],
  needsRestart: ['These changes need a restart', '次の変更には再起動が必要です'],
});
