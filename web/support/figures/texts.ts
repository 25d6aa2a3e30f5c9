// The texts of the screen Figures, and how it writes numbers and times.

const en = {
  code: 'en',
  title: 'Figures',
  now: 'Now',
  waiting: 'Waiting visitors',
  longestWait: 'Longest wait',
  open: 'With an operator',
  onDuty: 'Operators on duty',
  period: 'Period',
  days: (count: number): string => count === 1 ? 'Today' : `${count} days`,
  loading: 'Loading the figures…',
  empty: 'No conversations in this period.',
  volume: 'Conversations',
  volumeHint: (byBot: string, spam: string) => `${byBot} by the bot alone · ${spam} spam not counted`,
  unanswered: 'Without an answer',
  unansweredHint: 'Closed before an operator wrote',
  waited: 'Waiting time',
  response: 'First response',
  median: 'Median',
  p90: '90th percentile',
  rating: 'Rating',
  ratings: 'Ratings',
  ratingCount: (count: string) => `Ratings: ${count}`,
  score: (score: number) => `${score} of 5`,
  byDay: 'By day',
  byHour: 'By hour',
  byOperator: 'By operator',
  day: 'Day',
  hour: 'Hour',
  operator: 'Operator',
  showTable: 'Show as a table',
  highest: (chart: string, value: string, place: string) => `${chart}. Highest: ${value}, ${place}.`,
  words: 'Top words',
  wordsHint: (count: string) => `Conversations in which visitors used the word, among the newest ${count}.`,
  noWords: 'No word occurs in two conversations yet.',
  searchWord: (word: string, count: string) => `${word}: ${count} conversations. Search`,
  download: (what: string) => `Download CSV: ${what}`,
  method: (zone: string) => `Times are medians of closed conversations, and count only office hours. Days and hours are in ${zone}.`,
  units: { day: ' d', hour: ' h', minute: ' min', second: ' s' },
}

export type Texts = typeof en

const ko: Texts = {
  code: 'ko',
  title: '통계',
  now: '현재',
  waiting: '대기 중인 방문자',
  longestWait: '최장 대기',
  open: '상담 중',
  onDuty: '근무 중인 상담원',
  period: '기간',
  days: count => count === 1 ? '오늘' : `${count}일`,
  loading: '통계를 불러오는 중…',
  empty: '이 기간에는 상담이 없습니다.',
  volume: '상담 수',
  volumeHint: (byBot, spam) => `봇 단독 처리 ${byBot}건 · 스팸 ${spam}건 제외`,
  unanswered: '미응답',
  unansweredHint: '상담원의 답변 없이 종료',
  waited: '대기 시간',
  response: '첫 응답 시간',
  median: '중앙값',
  p90: '90번째 백분위수',
  rating: '만족도',
  ratings: '만족도 분포',
  ratingCount: count => `평가 ${count}건`,
  score: score => `${score}점`,
  byDay: '일별',
  byHour: '시간대별',
  byOperator: '상담원별',
  day: '날짜',
  hour: '시간대',
  operator: '상담원',
  showTable: '표로 보기',
  highest: (chart, value, place) => `${chart}. 최고: ${place}, ${value}.`,
  words: '자주 나온 단어',
  wordsHint: count => `최근 상담 ${count}건 중 방문자가 그 단어를 쓴 상담 수입니다.`,
  noWords: '두 건 이상의 상담에 나온 단어가 아직 없습니다.',
  searchWord: (word, count) => `${word}: 상담 ${count}건. 검색`,
  download: what => `CSV 내려받기: ${what}`,
  method: zone => `시간은 종료된 상담의 중앙값이며 운영 시간만 계산합니다. 날짜와 시간대는 ${zone} 기준입니다.`,
  units: { day: '일', hour: '시간', minute: '분', second: '초' },
}

export const texts = { en, ko }

const unknown = '–'

export const number = (value: number | undefined, t: Texts): string => value?.toLocaleString(t.code, { maximumFractionDigits: 1 }) ?? unknown

// duration writes the largest unit and, unless it is 0, the next one.
export function duration(ms: number | undefined, { units }: Texts): string {
  if (ms === undefined) return unknown
  const all = Math.round(ms / 1000)
  const parts = [[all / 86_400, units.day], [all / 3600 % 24, units.hour], [all / 60 % 60, units.minute], [all % 60, units.second]] as const
  const first = parts.findIndex(([count]) => count >= 1)
  if (first < 0) return `0${units.second}`
  return parts.slice(first, first + 2).filter(([count]) => count >= 1).map(([count, unit]) => `${Math.floor(count)}${unit}`).join(' ')
}

export const dayLabel = (day: string, t: Texts): string => new Date(day).toLocaleDateString(t.code, { timeZone: 'UTC', month: 'short', day: 'numeric' })
export const hourLabel = (hour: string): string => `${hour.padStart(2, '0')}:00`
