import type english from '../en/search';

export default {
  help: '「from:名前」で送信者、「in:会話名」で会話を指定できます。両方を含むものは「A AND B」、いずれかを含むものは「A OR B」、除外するには「-キーワード」と入力します。',
  'unknown.from': '「{name}」からのメッセージは見つかりませんでした。送信者のメールアドレスか、Webhook や受信用アドレスの名前でお試しください。',
  'unknown.in': '「{name}」に該当する会話が見つかりません。',
  'ambiguous.from': '「{name}」に該当する送信者が複数います（{names} など）。メールアドレスを入力するか、フルネームを引用符で囲んでください。',
  'ambiguous.in': '「{name}」に該当する会話が複数あります（{names} など）。会話名全体を引用符で囲むか、in: の代わりに上の一覧から選択してください。',
  unsupported: '{operator} は検索全体に適用されるため、指定できるのは 1 回だけです。「-」や OR は付けられません。',
} satisfies typeof english;
