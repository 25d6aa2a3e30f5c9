// Detects a finger that rests on an element. Safari on iOS sends no contextmenu event for that.
import { targetIn } from './focus'

const holdTime = 450 // ms
const slack = 10     // pixels that the finger may move

// onLongPress calls pressed with the element under the finger. It returns a function that stops.
export function onLongPress(area: HTMLElement, selector: string, pressed: (element: Element) => void): () => void {
  const stop = new AbortController()
  const on = <K extends keyof HTMLElementEventMap>(type: K, work: (event: HTMLElementEventMap[K]) => void) => {
    area.addEventListener(type, work, { signal: stop.signal })
  }
  let timer = 0
  let start: PointerEvent | undefined
  let hasFired = false
  const cancel = () => {
    clearTimeout(timer)
    start = undefined
  }
  on('pointerdown', event => {
    cancel()
    hasFired = false
    const target = event.target as Element
    const element = targetIn(event).closest(selector)
    const link = target.closest('a')
    if (event.pointerType !== 'touch' || !element || (link && link !== element)) return // a link inside it keeps the browser's menu
    start = event
    timer = window.setTimeout(() => {
      hasFired = true
      pressed(element)
    }, holdTime)
  })
  on('pointermove', event => {
    if (start && Math.hypot(event.clientX - start.clientX, event.clientY - start.clientY) > slack) cancel()
  })
  on('pointerup', cancel)
  on('pointercancel', cancel)
  on('contextmenu', event => { if (start) event.preventDefault() })
  on('touchend', event => { if (hasFired && event.cancelable) event.preventDefault() }) // a click would hit the menu that has opened
  return () => {
    cancel()
    stop.abort()
  }
}
