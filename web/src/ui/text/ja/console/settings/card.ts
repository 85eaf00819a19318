import type english from '../../../en/console/settings/card';

export default {
  save: '保存して適用',
  applying: '設定を適用しています…',
  applied: '設定を適用しました',
  stored: '設定は保存されましたが、未適用のノードがあります',
  invalid: '保存されませんでした。設定を修正して、もう一度お試しください。',
  failed: '{node} では、保存された設定の一部が適用されていません',
  applyAgain: '再適用',
  unreachable: '次のノードには、復帰後に設定が適用されます：{nodes}',
  secret: '保存したシークレットは再表示されません。変更しない場合は伏せ字のままにしてください。',
  'source.file': '{file} の {key} が優先されます。ここで変更するには、ファイルからこのキーを削除してください。',
  'source.environment': '環境変数 {variable} が優先されるため、ここでは変更できません。',
  'restart.title': '再起動して変更を適用しますか？',
  'restart.single': '進行中の会議が中断されます。ブラウザーは自動的に再参加しますが、会議のチャットは失われ、録画は終了します。',
  'restart.cluster': 'ノードを 1 台ずつ再起動します。各ノードの会議は、再起動の前にほかのノードへ移動します。',
  'restart.confirm': '保存して再起動',
} satisfies typeof english;
