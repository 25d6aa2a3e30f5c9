// The rows of the CSV files. Their columns have the same names in all languages, so that scripts can read them.
import type { Calendar } from './calendar'
import type { Cell } from './csv'
import type { Round } from './rounds'
import type { Group, Report } from './summary'
import type { TopWord } from './words'

const seconds = (ms: number | undefined): Cell => ms === undefined ? undefined : ms / 1000

const columns = [
  'conversations', 'unanswered', 'bot_only', 'wait_median_s', 'wait_p90_s', 'response_median_s', 'response_p90_s', 'ratings', 'rating_mean',
]

function groupRows(head: string[], groups: Group[], cellsOf: (key: string) => Cell[]): Cell[][] {
  return [[...head, ...columns], ...groups.map(({ key, summary: { volume, unanswered, byBot, waited, response, ratings, meanScore } }) => [
    ...cellsOf(key), volume, unanswered, byBot, ...[waited?.median, waited?.p90, response?.median, response?.p90].map(seconds),
    ratings, meanScore && Number(meanScore.toFixed(2)),
  ])]
}

export const dayRows = (report: Report): Cell[][] => groupRows(['day'], report.byDay, day => [{ plain: day }])
export const hourRows = (report: Report): Cell[][] => groupRows(['hour'], report.byHour, hour => [Number(hour)])

export function operatorRows(report: Report, nameOf: (id: string) => string): Cell[][] {
  return groupRows(['operator', 'name'], report.byOperator, id => [id, nameOf(id)])
}

export const wordRows = (words: TopWord[]): Cell[][] => [['word', 'conversations'], ...words.map(top => [top.word, top.conversations])]

export function roundRows(rounds: Round[], calendar: Calendar): Cell[][] {
  return [['conversation', 'day', 'hour', 'outcome', 'operator', 'wait_s', 'response_s', 'rating'], ...rounds.map(round => {
    const { day, hour } = calendar(round.at)
    return [round.conversation, { plain: day }, hour, round.outcome, round.operator, seconds(round.waited), seconds(round.response), round.score]
  })]
}
