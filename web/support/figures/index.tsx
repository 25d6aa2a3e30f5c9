// The inbox's screen Figures. The browser computes all of it from the desk's tickets and records.
import type { Chat } from '@madang/chat'
import { useMemo, useState } from 'preact/hooks'
import { nameOf } from '../../ui/content'
import { useTexts } from '../../ui/context'
import { useChanges } from '../../ui/live'
import { explain } from '../../ui/texts'
import type { Duty, Settings, Ticket } from '../wire'
import { Meter } from './bars'
import { calendarOf, knownZone } from './calendar'
import styles from './figures.css?inline'
import { useClock, useLive } from './live'
import { Card, Course, Download, GroupTable, Tile, type Sheet } from './parts'
import { wordRounds } from './readers'
import { presentOf, type Report, type Spread } from './summary'
import { dayRows, hourRows, operatorRows, roundRows, wordRows } from './tables'
import { dayLabel, duration, hourLabel, number, texts, type Texts } from './texts'
import type { TopWord } from './words'

// The styles load with this part, and not with the inbox.
const styleSheet = new CSSStyleSheet()
styleSheet.replaceSync(styles)
document.adoptedStyleSheets = [...document.adoptedStyleSheets, styleSheet]

const periods = [1, 7, 30, 90] // days

function Now({ tickets, duty, t }: { tickets: Record<string, Ticket>; duty: Duty; t: Texts }) {
  const { waiting, longestWait, open, onDuty } = presentOf(tickets, duty, useClock(now => now))
  return (
    <dl class="fig-tiles">
      <Tile name={t.waiting} value={number(waiting, t)} />
      <Tile name={t.longestWait} value={duration(longestWait, t)} />
      <Tile name={t.open} value={number(open, t)} />
      <Tile name={t.onDuty} value={number(onDuty, t)} />
    </dl>
  )
}

function Totals({ report: { total, spam }, t }: { report: Report; t: Texts }) {
  const time = (name: string, spread: Spread | undefined) => <Tile name={name} value={duration(spread?.median, t)} hint={`${t.p90}: ${duration(spread?.p90, t)}`} />
  return (
    <dl class="fig-tiles">
      <Tile name={t.volume} value={number(total.volume, t)} hint={t.volumeHint(number(total.byBot, t), number(spam, t))} />
      {time(t.waited, total.waited)}
      {time(t.response, total.response)}
      <Tile name={t.unanswered} value={number(total.unanswered, t)} hint={t.unansweredHint} />
    </dl>
  )
}

function Ratings({ report: { total }, t }: { report: Report; t: Texts }) {
  return (
    <Card title={t.ratings} t={t}>
      <p class="fig-mean"><span class="fig-value">{number(total.meanScore, t)}</span> <span class="hint">{t.ratingCount(number(total.ratings, t))}</span></p>
      <ul class="fig-scores">
        {total.scores.map((count, i) => <li key={i}><span>{t.score(i + 1)}</span> <Meter share={count / (total.ratings || 1)} /><b>{number(count, t)}</b></li>).reverse()}
      </ul>
    </Card>
  )
}

function Words({ words, onSearch, t }: { words: TopWord[] | undefined; onSearch: (word: string) => void; t: Texts }) {
  if (!words?.length) return <p class="hint">{words ? t.noWords : t.loading}</p>
  return (
    <>
      <ul class="fig-words">
        {words.map(({ word, conversations }) => (
          <li key={word}>
            <button type="button" title={t.searchWord(word, number(conversations, t))} onClick={() => { onSearch(word) }}>
              {word} <b>{number(conversations, t)}</b>
            </button>
          </li>
        ))}
      </ul>
      <p class="hint">{t.wordsHint(number(wordRounds, t))}</p>
    </>
  )
}

function OperatorName({ chat, id }: { chat: Chat; id: string }) {
  const person = chat.user(id)
  useChanges(person)
  return <bdi>{nameOf(person.user, useTexts())}</bdi>
}

export function Figures({ chat, tickets, duty, settings, language, onSearch }: {
  chat: Chat
  tickets: Record<string, Ticket>
  duty: Duty
  settings: Settings
  language: 'en' | 'ko'
  onSearch: (word: string) => void
}) {
  const t = texts[language]
  const shared = useTexts()
  const [dayCount, setDayCount] = useState(7)
  const zone = useMemo(() => knownZone(settings.hours?.zone), [settings.hours?.zone])
  const calendar = useMemo(() => calendarOf(zone), [zone])
  const today = useClock(now => calendar(now).day)
  const { report, words, problem } = useLive(chat, tickets, calendar, today, dayCount)
  const sheet = (name: string, rows: Sheet['rows']): Sheet => ({ file: `${name}-${today}-${dayCount}d.csv`, rows })

  return (
    <div class="figures">
      <h1 class="hidden">{t.title}</h1>
      <h2>{t.now}</h2>
      <Now tickets={tickets} duty={duty} t={t} />
      <div class="fig-head fig-period">
        <h2>{t.period}</h2>
        <div class="fig-choice" role="group" aria-label={t.period}>
          {periods.map(count => <button key={count} type="button" aria-pressed={count === dayCount} onClick={() => { setDayCount(count) }}>{t.days(count)}</button>)}
        </div>
        {report && <Download title={t.volume} sheet={sheet('conversations', () => roundRows(report.rounds, calendar))} t={t} />}
      </div>
      {problem !== undefined && <p class="problem" role="alert">{explain(problem, shared)}</p>}
      {!report?.rounds.length ? <p class="fig-card fig-empty" role="status">{report ? t.empty : t.loading}</p> : (
        <>
          <Totals report={report} t={t} />
          {dayCount > 1 && <Course title={t.byDay} column={t.day} groups={report.byDay} labelOf={day => dayLabel(day, t)} sheet={sheet('days', () => dayRows(report))} t={t} />}
          <Course title={t.byHour} column={t.hour} groups={report.byHour} labelOf={hourLabel} sheet={sheet('hours', () => hourRows(report))} t={t} />
          <div class="fig-pair">
            <Card title={t.words} sheet={words && sheet('words', () => wordRows(words))} t={t}><Words words={words} onSearch={onSearch} t={t} /></Card>
            <Ratings report={report} t={t} />
          </div>
          {report.byOperator.length > 0 && (
            <Card title={t.byOperator} sheet={sheet('operators', () => operatorRows(report, id => chat.user(id).user.name))} t={t}>
              <GroupTable title={t.byOperator} column={t.operator} groups={report.byOperator} labelOf={id => <OperatorName chat={chat} id={id} />} t={t} />
            </Card>
          )}
          <p class="hint">{t.method(zone)}</p>
        </>
      )}
    </div>
  )
}
