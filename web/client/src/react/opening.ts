import { useEffect, useMemo, useState } from 'react'
import type { Feed, Problem } from '../index.js'

/** Opening says whether a room or another view has its first page of messages. */
export interface Opening {
  readonly status: 'loading' | 'ready' | 'failed'
  readonly problem: Problem | undefined
}

interface Outcome {
  feed: Feed
  problem?: Problem
}

/** useOpened holds a view open while the component is mounted. It returns the view's snapshot with the fields of Opening. */
export function useOpened<T extends Feed>(feed: Feed, snapshot: T, isMember: boolean): T & Opening {
  const [outcome, setOutcome] = useState<Outcome>()
  const isSettled = outcome?.feed === feed
  const problem = isSettled ? outcome.problem : undefined

  useEffect(() => {
    const release = hold(feed, setOutcome)
    return () => {
      release()
      setOutcome(undefined)
    }
  }, [feed])

  // A room that was refused opens when the user becomes a member. The first hold then keeps it open.
  // A view that has lost access asks again too, so that it gets the reason.
  const mayRetry = problem ? isMember : snapshot.denied
  useEffect(() => mayRetry ? hold(feed, setOutcome) : undefined, [feed, mayRetry])

  const status = problem ? 'failed' : isSettled ? 'ready' : 'loading'
  return useMemo(
    () => Object.create(snapshot, { status: { value: status }, problem: { value: problem } }) as T & Opening,
    [snapshot, status, problem],
  )
}

/** hold opens a view and reports the outcome, unless the function that it returns has released the view before. */
function hold(feed: Feed, report: (outcome: Outcome) => void): () => void {
  const { opened, release } = feed.hold()
  let isHeld = true
  opened.then(
    () => {
      if (isHeld) report({ feed })
    },
    (problem: unknown) => {
      if (isHeld) report({ feed, problem: problem as Problem })
    },
  )
  return () => {
    isHeld = false
    release()
  }
}
