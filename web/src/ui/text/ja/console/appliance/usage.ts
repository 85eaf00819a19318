import type english from '../../../en/console/appliance/usage';

export default {
  title: '利用状況',
  description: '全ノードの日別の合計です。日付は UTC 基準です。',
  lastDays: '過去 {days} 日間',
  meetings: '会議数',
  meetingMinutes: '会議時間（分）',
  participants: '参加回数',
  participantMinutes: '延べ参加時間（分）',
  activeUsers: 'アクティブユーザー',
  messages: 'メッセージ数',
  calls: '通話数',
  callMinutes: '通話時間（分）',
  turnBytes: 'TURN 通信量',
  'chart.meetings': '会議',
  'chart.minutes': '会議時間',
  'chart.users': 'ユーザー',
  'chart.messaging': 'メッセージ',
  'chart.telephony': '電話',
  'chart.turn': 'TURN',
} satisfies typeof english;
