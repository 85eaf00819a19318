// Removes the differences of spelling that search ignores, as internal/format/spelling does.

/** Traditional and variant kanji, each with its standard form. */
export const kanjiVariants = `
髙高 﨑崎 嵜崎 碕崎 𠮷吉 濵浜 濱浜 邊辺 邉辺 齋斉 齊斉 斎斉 嶋島 嶌島 冨富 峯峰 舘館 桒桑 栁柳 槇槙 籔薮 藪薮
檜桧 曾曽 埜野 淵渕 德徳 瀨瀬 賴頼 黑黒 龍竜 瀧滝 澤沢 廣広 國国 櫻桜 眞真 惠恵 榮栄 條条 萬万 與与 壽寿 豐豊
藏蔵 龜亀 關関 鹽塩 橫横 淺浅 增増 淸清 靑青 寬寛 來来 彌弥 禮礼 實実 將将 晉晋 亞亜 惡悪 壓圧 圍囲 爲為 醫医
壹壱 稻稲 飮飲 隱隠 營営 衞衛 驛駅 圓円 緣縁 艷艶 應応 歐欧 毆殴 奧奥 溫温 穩穏 假仮 價価 畫画 會会 繪絵 壞壊
懷懐 擴拡 殼殻 覺覚 學学 嶽岳 樂楽 渴渇 卷巻 陷陥 勸勧 歡歓 觀観 巖巌 顏顔 氣気 歸帰 僞偽 戲戯 犧犠 舊旧 據拠
擧挙 虛虚 峽峡 挾挟 狹狭 鄕郷 曉暁 區区 驅駆 勳勲 薰薫 徑径 莖茎 揭掲 溪渓 經経 螢蛍 輕軽 繼継 鷄鶏 藝芸 擊撃
缺欠 硏研 縣県 儉倹 劍剣 險険 圈圏 檢検 獻献 權権 顯顕 驗験 嚴厳 效効 恆恒 黃黄 鑛鉱 號号 碎砕 濟済 劑剤 雜雑
參参 棧桟 蠶蚕 慘惨 贊賛 殘残 絲糸 齒歯 兒児 辭辞 濕湿 寫写 舍舎 釋釈 收収 從従 澁渋 獸獣 縱縦 肅粛 處処 緖緒
敍叙 稱称 涉渉 燒焼 證証 奬奨 狀状 乘乗 淨浄 剩剰 疊畳 繩縄 壤壌 孃嬢 讓譲 釀醸 觸触 囑嘱 寢寝 愼慎 盡尽 圖図
粹粋 醉酔 穗穂 隨随 髓髄 樞枢 數数 聲声 靜静 竊窃 攝摂 專専 戰戦 踐践 錢銭 潛潜 纖繊 禪禅 雙双 壯壮 爭争 莊荘
搜捜 插挿 巢巣 裝装 總総 騷騒 臟臓 卽即 屬属 續続 墮堕 對対 體体 帶帯 滯滞 臺台 擇択 擔担 單単 膽胆 團団 斷断
彈弾 遲遅 癡痴 蟲虫 晝昼 鑄鋳 廳庁 徵徴 聽聴 鎭鎮 遞逓 鐵鉄 點点 轉転 傳伝 燈灯 當当 黨党 盜盗 鬭闘 獨独 讀読
屆届 貳弐 惱悩 腦脳 霸覇 拜拝 廢廃 賣売 麥麦 發発 髮髪 拔抜 晚晩 蠻蛮 祕秘 甁瓶 拂払 佛仏 倂併 竝並 變変 辨弁
瓣弁 辯弁 步歩 舖舗 寶宝 沒没 飜翻 每毎 滿満 默黙 譯訳 藥薬 豫予 餘余 譽誉 搖揺 樣様 謠謡 遙遥 亂乱 覽覧 兩両
獵猟 綠緑 淚涙 壘塁 勵励 戾戻 靈霊 齡齢 曆暦 歷歴 戀恋 鍊錬 爐炉 勞労 郞郎 樓楼 錄録 灣湾 內内 戶戸 吳呉 彥彦
產産 歲歳 稅税 說説 悅悦 尙尚 聰聡 鷗鴎 凜凛 堯尭 剝剥 頰頬 塡填 𠮟叱
`;
const otherVariants = "ぁあ ぃい ぅう ぇえ ぉお ゎわ ゕか ゖけ ぢじ づず ゐい ゑえ ςσ ёе øo łl đd ıi ’'";
/** Characters, each followed by what people type in its place. */
export const typedLetters = `
œoe æae þth ðd ħh əe ɓb ɗd ƙk ƴy ʼ' ʻ' ѐе ѝи ґг
ٱا ىي یي کك ةه ەه ہه
ךכ םמ ןנ ףפ ץצ
ँं ൺണ് ൻന് ർര് ൽല് ൾള്
`;
const variants = new Map((kanjiVariants + otherVariants + typedLetters).trim().split(/\s/).map(([written, ...typed]) => [written, typed.join('')]));
/** A pattern for the characters across which a word continues (UAX #29), such as the soft hyphen. */
export const transparent = '(?![\\u200b\\u200c])[\\p{Cf}\\u055b\\u055c\\u055e]';
const ignorable = /(?![\u{e0020}-\u{e007f}])[\p{Cf}\u055b\u055c\u055e\u0640]|\p{Variation_Selector}|\p{Emoji_Modifier}/u;

/** The vowel signs and tone marks of Thaana and of the Brahmic scripts are not optional, but the nukta is. */
function isOptionalMark(character: string): boolean {
  const code = character.charCodeAt(0);
  const isWithin = (first: number, last: number): boolean => code >= first && code <= last;
  if (isWithin(0x900, 0xcff)) return code % 0x80 === 0x3c || isWithin(0x951, 0x954);
  if (code < 0x900) return !isWithin(0x780, 0x7bf) && /\p{Mn}/u.test(character);
  return isWithin(0x135d, 0x135f) || isWithin(0x1ab0, 0x1aff) || isWithin(0x1dc0, 0x1dff);
}

/** Unicode encodes digits in whole sets from 0 to 9. */
function foldDigit(code: number): string {
  let value = 0;
  while (/\p{Nd}/u.test(String.fromCodePoint(code - value - 1))) value++;
  return String(value % 10);
}

const katakanaOffset = 0x60;
const minLoanwordLength = 4;
// The endings of a verb's continuative form, which compound nouns may omit.
const okurigana = '(?:[わもがら]?[いきぎしちびみりえけげせてべめれ]|っ)';
const kanjiWithOkurigana = new RegExp(`(\\p{Script=Han})(${okurigana}?)`, 'gu');
/** What Arabic and Hebrew attach to the beginning of a word, in the order in which it combines. */
export const proclitics = 'و ف لل ب ك ل ال ו כש ש ב כ ל מ ה'.split(' ');
/** The particles that rarely end a noun. */
export const koreanParticles = '에서는 에서 에게 에는 으로 까지 부터 은 는 을 를 에'.split(' ');
const koreanParticle = new RegExp(`(?<=..)(?:${koreanParticles.join('|')})$`, 'u');

function foldCharacter(character: string): string {
  if (ignorable.test(character) || isOptionalMark(character)) return '';
  if (/\p{Nd}/u.test(character)) return foldDigit(character.codePointAt(0)!);
  let base = /[\p{sc=Latin}\p{sc=Greek}\p{sc=Arabic}\p{sc=Devanagari}]/u.test(character) ? [...character.normalize('NFD')][0]! : character;
  if (/[ァ-ヶ]/.test(base)) base = String.fromCharCode(base.charCodeAt(0) - katakanaOffset);
  return variants.get(base) ?? base.replace('ß', 'ss');
}

/** Folds case, optional marks, digits, kana type, kanji form and skin tones of a text in NFKC. */
export const foldSpelling = (text: string): string => text.toLowerCase().replace(/\P{ASCII}/gu, foldCharacter);

/** Also folds 々, ヴァ and ヶ月. `offsets` has the position in `text` of each code unit, and of the end. */
export function foldRun(text: string): { folded: string; offsets: number[] } {
  let folded = '';
  let previous = '';
  const offsets: number[] = [];
  for (const { 0: written, 1: counter, index } of text.matchAll(/([ケヶ](?=[月所国年]))|ヴ[ァィェォアイエオ]|[^]/gu)) {
    const unit = counter ? 'か' : foldSpelling(written).replace(/ゔ(.?)/, (_, vowel: string) => 'ばびぶべぼ'['あいうえお'.indexOf(vowel || 'う')]!);
    if (unit !== '々' || !previous) previous = unit;
    folded += previous;
    while (offsets.length < folded.length) offsets.push(index);
  }
  return { folded, offsets: [...offsets, text.length] };
}

/** Returns a pattern for a folded run in which okurigana, long vowel marks and a Korean particle are optional. */
export function buildVariantPattern(folded: string): string {
  let pattern = folded.replace(koreanParticle, '');
  if (pattern.length >= minLoanwordLength) pattern = pattern.replace(/(?<!^|\p{Script=Han}.?)(\p{Script=Hiragana})ー?/gu, '$1ー?');
  if ((folded.match(kanjiWithOkurigana)?.length ?? 0) < 2) return pattern;
  return pattern.replace(kanjiWithOkurigana, (whole, kanji: string, ending: string, at: number) => {
    if (ending) return `${kanji}(?:[わもがら]?${ending.at(-1)})?`;
    return at + whole.length < pattern.length ? `${kanji}${okurigana}?` : kanji;
  });
}
