package message

import (
	"strconv"
	"strings"
	"time"
)

// Language is "en" or "ja". Any other value selects English.
type Language string

// Translate returns the text of a key, with the arguments in place of {1}, {2} and so on.
func (l Language) Translate(key string, args ...string) string {
	catalog := english
	if l == "ja" {
		catalog = japanese
	}
	var pairs []string
	for i, arg := range args {
		pairs = append(pairs, "{"+strconv.Itoa(i+1)+"}", arg)
	}
	for _, entry := range catalog {
		if entry[0] == key {
			return strings.NewReplacer(pairs...).Replace(entry[1])
		}
	}
	return key
}

// FormatDate returns the date of a time in its own zone.
func (l Language) FormatDate(t time.Time) string { return t.Format(l.Translate("layout.date")) }

// FormatTime returns a time with its date and zone.
func (l Language) FormatTime(t time.Time) string {
	return l.FormatDate(t) + t.Format(" 15:04 (") + t.Location().String() + ")"
}

// The catalogs are slices, because maps would be built at the start of every process.
var english = [][2]string{
	{"test.subject", "Test message from Sotto"},
	{"test.body", "Mail is set up correctly for {1}."},
	{"invitation.subject", "You are invited to join {1}"},
	{"invitation.body", "{1} uses Sotto for encrypted meetings and messages. Create your account to get started."},
	{"invitation.link", "Create account"},
	{"welcome.subject", "Your account at {1}"},
	{"welcome.body", "{1} has created a Sotto account for you. Choose a password to get started."},
	{"welcome.link", "Choose a password"},
	{"reset.subject", "Reset your password for {1}"},
	{"reset.body", "A password reset was requested for your Sotto account at {1}. Setting a new password signs you out on all devices."},
	{"reset.link", "Choose a new password"},
	{"code.footer", "The link works once, until {1}. Do not forward it. If you did not expect this message, you can ignore it."},
	{"added.subject", "Invitation: {1}"},
	{"added.body", "{1} ({2}) has invited you to a meeting."},
	{"updated.subject", "Updated: {1}"},
	{"updated.body", "{1} ({2}) has changed this meeting."},
	{"canceled.subject", "Canceled: {1}"},
	{"canceled.body", "{1} ({2}) has canceled this meeting or your invitation."},
	{"meeting.time", "When: {1}, {2} min"},
	{"meeting.repeat", "Repeats {1} until {2}"},
	{"meeting.endless", "Repeats {1}"},
	{"meeting.code", "Meeting code: {1}"},
	{"meeting.link", "Join meeting"},
	{"meeting.footer", "To decline, open the meeting in Sotto. Responses from your calendar are not processed."},
	{"repeat.daily", "daily"},
	{"repeat.weekdays", "on weekdays"},
	{"repeat.weekly", "weekly"},
	{"repeat.biweekly", "every two weeks"},
	{"repeat.monthly", "monthly"},
	{"alert.raised", "Needs attention: {1}"},
	{"alert.cleared", "Cleared: {1}"},
	{"alert.update", "A new version is available"},
	{"alert.more", "{1} and {2} more"},
	{"alert.details", "{1}\nRemedy: {2}\nNodes: {3}\nSince: {4}"},
	{"alert.footer", "The console's Health page and the command sotto doctor show the current state."},
	{"layout.date", "Mon, Jan 2, 2006"},
}

var japanese = [][2]string{
	{"test.subject", "Sotto からのテストメール"},
	{"test.body", "{1} のメール送信は正しく設定されています。"},
	{"invitation.subject", "{1} への招待"},
	{"invitation.body", "{1} では、暗号化された会議とメッセージに Sotto を使用しています。アカウントを作成してご利用ください。"},
	{"invitation.link", "アカウントを作成"},
	{"welcome.subject", "{1} のアカウントのご案内"},
	{"welcome.body", "{1} が Sotto のアカウントを作成しました。パスワードを設定してご利用ください。"},
	{"welcome.link", "パスワードを設定"},
	{"reset.subject", "{1} のパスワード再設定"},
	{"reset.body", "{1} の Sotto アカウントについて、パスワードの再設定を受け付けました。新しいパスワードを設定すると、すべてのデバイスからサインアウトします。"},
	{"reset.link", "新しいパスワードを設定"},
	{"code.footer", "このリンクは {1} まで、1 回のみ有効です。転送しないでください。お心当たりがない場合は、このメールを破棄してください。"},
	{"added.subject", "招待: {1}"},
	{"added.body", "{1} さん（{2}）から会議への招待が届きました。"},
	{"updated.subject", "変更: {1}"},
	{"updated.body", "{1} さん（{2}）が会議の内容を変更しました。"},
	{"canceled.subject", "キャンセル: {1}"},
	{"canceled.body", "{1} さん（{2}）が、会議または招待を取り消しました。"},
	{"meeting.time", "日時: {1} から {2} 分間"},
	{"meeting.repeat", "繰り返し: {1}、{2} まで"},
	{"meeting.endless", "繰り返し: {1}"},
	{"meeting.code", "会議コード: {1}"},
	{"meeting.link", "会議に参加"},
	{"meeting.footer", "辞退する場合は、Sotto で会議を開いてください。カレンダーからの出欠の返信は反映されません。"},
	{"repeat.daily", "毎日"},
	{"repeat.weekdays", "平日"},
	{"repeat.weekly", "毎週"},
	{"repeat.biweekly", "隔週"},
	{"repeat.monthly", "毎月"},
	{"alert.raised", "要対応: {1}"},
	{"alert.cleared", "解消: {1}"},
	{"alert.update", "新しいバージョンがあります"},
	{"alert.more", "{1} ほか {2} 件"},
	{"alert.details", "{1}\n対処: {2}\nノード: {3}\n発生日時: {4}"},
	{"alert.footer", "現在の状態は、管理コンソールまたは sotto doctor コマンドで確認できます。"},
	{"layout.date", "2006年1月2日"},
}
