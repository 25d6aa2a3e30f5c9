// Folds neighbouring joins, and invitations by one user, into one row of the feed.
import type { Message } from '@madang/chat'
import { isSameDay } from './time'

// The library keeps 1,000 entries of a view. With this limit they always fill a screen, so that the feed can scroll.
const longestRun = 20

export interface Folded {
  messages: readonly Message[]                  // one for each row; the first event of a run stands for all
  runs: ReadonlyMap<string, readonly Message[]> // by the key of their first event
}

function continuesRun(run: readonly Message[], next: Message): boolean {
  const [first] = run
  const type = next.event?.type
  if (!first || first.event?.type !== type || run.length >= longestRun || !isSameDay(first.at, next.at)) return false
  return type === 'joined' || (type === 'invited' && first.from.id === next.from.id)
}

export function foldRuns(all: readonly Message[]): Folded {
  const messages: Message[] = []
  const runs = new Map<string, Message[]>()
  let run: Message[] = []
  for (const message of all) {
    if (message.event && message.deleted) continue
    if (continuesRun(run, message)) {
      run.push(message)
      continue
    }
    messages.push(message)
    run = [message]
    if (message.event) runs.set(message.key, run)
  }
  return { messages, runs }
}
