// Keeps the report and the top words current while the screen is open.
import type { Chat } from '@madang/chat'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useUi } from '../../ui/context'
import { deskRoom, type Ticket } from '../wire'
import { dayLength, daysUntil, type Calendar } from './calendar'
import { RecordReader, WordReader, wordRounds } from './readers'
import { reportOf, type Report } from './summary'
import { topWords, type TopWord } from './words'

export interface Live { report?: Report; words?: TopWord[]; problem?: unknown }

const restTime = 400 // ms between two runs, so that a busy desk causes few calls
const retryTime = 3000
const shownWords = 30

// repeater returns a function that asks for a run of step. Runs never overlap, and a failed run is repeated.
function repeater(step: () => Promise<void>, failed: (problem: unknown) => void, signal: AbortSignal): () => void {
  let isDue = false
  let isRunning = false
  const run = async () => {
    isRunning = true
    while (isDue && !signal.aborted) {
      isDue = false
      const rest = await step().then(() => restTime, (problem: unknown) => {
        isDue = true
        failed(problem)
        return retryTime
      })
      await new Promise(resolve => setTimeout(resolve, rest))
    }
    isRunning = false
  }
  return () => {
    isDue = true
    if (!isRunning) void run()
  }
}

export function useLive(chat: Chat, tickets: Record<string, Ticket>, calendar: Calendar, today: string, dayCount: number): Live {
  const [live, setLive] = useState<Live>({})
  const current = useRef({ tickets, refresh: (): void => undefined })
  current.current.tickets = tickets

  useEffect(() => {
    const stop = new AbortController()
    const { signal } = stop
    const show = (change: Live) => { if (!signal.aborted) setLive(old => ({ ...old, ...change })) }
    const failed = (problem: unknown) => { show({ problem }) }
    const days = daysUntil(today, dayCount)
    const recordReader = new RecordReader(chat, Date.parse(today) - dayCount * dayLength) // before the first day begins in any zone
    const wordReader = new WordReader(chat)
    let report: Report | undefined

    const refreshWords = repeater(async () => {
      const words = await wordReader.read(report?.rounds.slice(0, wordRounds) ?? [], signal)
      show({ words: topWords(words, shownWords), problem: undefined })
    }, failed, signal)
    const refresh = repeater(async () => {
      await recordReader.read(signal)
      report = reportOf(recordReader.records.rounds(current.current.tickets, chat.now()), days, calendar)
      show({ report })
      refreshWords()
    }, failed, signal)

    setLive({})
    current.current.refresh = refresh
    const desk = chat.room(deskRoom)
    const offs = [desk.on('change', refresh), chat.on('change', refresh)]
    refresh()
    return () => {
      stop.abort()
      for (const off of offs) off()
    }
  }, [chat, calendar, today, dayCount])

  useEffect(() => { current.current.refresh() }, [JSON.stringify(tickets)])
  return live
}

// useClock returns a value that depends on the time. It checks each second, and renders the component again if the value has changed.
export function useClock<T>(valueAt: (now: number) => T): T {
  const { clock } = useUi()
  const [, setValue] = useState<T>()
  useEffect(() => {
    const timer = setInterval(() => { setValue(valueAt(clock.now())) }, 1000)
    return () => { clearInterval(timer) }
  }, [valueAt])
  return valueAt(clock.now())
}
