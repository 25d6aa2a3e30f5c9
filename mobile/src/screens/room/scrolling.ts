// Moves the inverted list of a room: to a message, and back to the newest one.

import type { Feed } from '@madang/chat'
import { useEffect, useRef, useState } from 'react'
import type { FlatList, NativeScrollEvent, NativeSyntheticEvent } from 'react-native'
import { useTexts } from '../look'
import { useOverlay } from '../parts/overlay'
import { useStable } from '../parts/stable'
import type { Item } from './items'

/** Within this distance from the end, the list follows new messages. */
export const nearEnd = 80
const measuringTime = 100 // ms in which the list renders the rows near a new offset
const markTime = 2000 // ms
const mostTries = 20

interface Goal {
  seq: number
  tries: number
}

export function useScrolling(timeline: Feed, items: readonly Item[]) {
  const t = useTexts()
  const { attempt, toast } = useOverlay()
  const list = useRef<FlatList<Item>>(null)
  const hasMissed = useRef(false)
  const [isNearEnd, setNearEnd] = useState(true)
  const [goal, setGoal] = useState<Goal>()
  const index = goal ? items.findLastIndex(({ message }) => (message.seq ?? 0) >= goal.seq) : -1

  // Rows have different heights. So the list reaches a far row in steps, each of which measures more of them.
  useEffect(() => {
    if (!goal) return undefined
    hasMissed.current = false
    if (index >= 0) list.current?.scrollToIndex({ index, viewPosition: 0.6, animated: false })
    const goesOn = goal.tries < 2 || (hasMissed.current as boolean && goal.tries < mostTries)
    const timer = setTimeout(() => { setGoal(goesOn ? { ...goal, tries: goal.tries + 1 } : undefined) }, goesOn ? measuringTime : markTime)
    return () => { clearTimeout(timer) }
  }, [goal, index])

  const load = async (seq: number) => {
    const { messages, hasOlder, hasNewer } = timeline
    const isOutside = (hasOlder && seq < (messages[0]?.seq ?? Infinity)) || (hasNewer && seq > (messages.at(-1)?.seq ?? 0))
    if (isOutside) await timeline.open(seq)
  }
  const jumpTo = useStable((seq: number) => {
    attempt(async () => {
      await load(seq)
      if (timeline.messages.some(message => message.seq === seq)) setGoal({ seq, tries: 0 })
      else toast(t.messageIsGone)
    })
  })
  const jumpNear = (seq: number) => {
    attempt(async () => {
      await load(seq)
      setGoal({ seq, tries: 0 })
    })
  }
  const toNewest = useStable(() => {
    setGoal(undefined)
    attempt(async () => {
      if (timeline.hasNewer) await timeline.open()
      list.current?.scrollToOffset({ offset: 0, animated: false })
    })
  })
  const listProps = {
    ref: list,
    onScroll: ({ nativeEvent }: NativeSyntheticEvent<NativeScrollEvent>) => { setNearEnd(nativeEvent.contentOffset.y <= nearEnd) },
    onScrollBeginDrag: () => { setGoal(undefined) },
    onScrollToIndexFailed: ({ index: missed, averageItemLength }: { index: number; averageItemLength: number }) => {
      hasMissed.current = true
      list.current?.scrollToOffset({ offset: missed * averageItemLength, animated: false })
    },
  }
  return { listProps, isNearEnd, marked: items[index]?.message.key, jumpTo, jumpNear, toNewest }
}

/** usePlace keeps the messages on the screen loaded while the user is above the end. Call its result with the lowest visible seq. */
export function usePlace(timeline: Feed, isAtEnd: boolean): (seq: number | undefined) => void {
  const place = useRef<{ seq?: number | undefined; release?: (() => void) | undefined }>({})
  const move = useStable((seq: number | undefined) => {
    const lowest = seq ?? place.current.seq // A fast scroll shows no row for a moment.
    place.current.release?.()
    place.current = { seq: lowest, release: isAtEnd || lowest === undefined ? undefined : timeline.keepPlace?.(lowest) }
  })
  useEffect(() => {
    move(undefined)
    return () => { place.current.release?.() }
  }, [move, timeline, isAtEnd])
  return move
}
