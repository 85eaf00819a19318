import { defineText } from '../i18n';

export const t = defineText({
  title: ['Usage', '利用状況'],
  description: ['Totals of all nodes by day. Days are in UTC.', '全ノードの日別の合計です。日付は UTC 基準です。'],
  lastDays: ['Last {days} days', '過去 {days} 日間'],
  meetings: ['Meetings', '会議数'],
  meetingMinutes: ['Meeting minutes', '会議時間（分）'],
  participants: ['Joins', '参加回数'],
  participantMinutes: ['Participant minutes', '延べ参加時間（分）'],
  activeUsers: ['Active users', 'アクティブユーザー'],
  messages: ['Messages', 'メッセージ数'],
  calls: ['Calls', '通話数'],
  callMinutes: ['Call minutes', '通話時間（分）'],
  turnBytes: ['TURN traffic', 'TURN 通信量'],
  'chart.meetings': ['Meetings', '会議'],
  'chart.minutes': ['Time in meetings', '会議時間'],
  'chart.users': ['Users', 'ユーザー'],
  'chart.messaging': ['Messaging', 'メッセージ'],
  'chart.telephony': ['Telephony', '電話'],
  'chart.turn': ['TURN', 'TURN'],
});
