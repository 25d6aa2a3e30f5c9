// Holds the feed while the user aims at a row: with the pointer, a finger, the focus or a menu, or by scrolling up.
import type { LiveFeed } from '@madang/chat/live'
import type { Overlay } from '../../ui/overlay'

const afterTouch = 1500 // A finger may aim again for so many ms.
const afterPointer = 10_000 // ms until a resting pointer no longer aims
const nearBottom = 4 // pixels

export class Aiming {
  #isPointing = false
  #pointerTimer: ReturnType<typeof setTimeout> | undefined
  #touchTimer: ReturnType<typeof setTimeout> | undefined
  #isTouching = false
  #usesKeys = false // A dialog gives the focus back to its row. That holds the feed only for a user of the keyboard.

  // area is the list with the button above it. list scrolls from its bottom.
  constructor(
    readonly feed: LiveFeed,
    readonly area: HTMLElement,
    readonly list: HTMLElement,
    readonly overlay: Overlay,
  ) {}

  // start listens until the returned function is called.
  start(): () => void {
    const listeners = new AbortController()
    const options = { capture: true, passive: true, signal: listeners.signal }
    const on = <K extends keyof HTMLElementEventMap>(types: K[], work?: (event: HTMLElementEventMap[K]) => void) => {
      const listener = (event: HTMLElementEventMap[K]) => {
        work?.(event)
        this.#update()
      }
      for (const type of types) this.area.addEventListener(type, listener, options)
    }
    for (const type of ['keydown', 'pointerdown']) {
      window.addEventListener(type, () => (this.#usesKeys = type === 'keydown'), options)
    }
    on(['pointermove', 'pointerdown'], ({ pointerType }) => {
      this.#pointed(pointerType !== 'touch')
    })
    on(['pointerleave'], ({ target }) => (this.#isPointing &&= target !== this.area))
    on(['touchstart', 'touchend', 'touchcancel'], ({ touches }) => {
      this.#touched(touches.length > 0)
    })
    on(['scroll', 'focusin', 'keyup'])
    // The next element has the focus by then, and a menu has made way for its dialog.
    const updateSoon = () => {
      setTimeout(() => {
        if (!listeners.signal.aborted) this.#update()
      })
    }
    this.area.addEventListener('focusout', updateSoon, options)
    const { popup, dialogs } = this.overlay
    const stops = [popup.subscribe(updateSoon), dialogs.subscribe(updateSoon), this.feed.on('change', updateSoon)]
    return () => {
      listeners.abort()
      clearTimeout(this.#pointerTimer)
      clearTimeout(this.#touchTimer)
      for (const stop of stops) stop()
    }
  }

  // release returns to the present, until the user aims again.
  release(): void {
    this.#isPointing = this.#isTouching = false
    this.list.scrollTop = 0
    this.feed.hold(false)
  }

  #pointed(isPointing: boolean): void {
    this.#isPointing = isPointing
    clearTimeout(this.#pointerTimer)
    this.#pointerTimer = setTimeout(() => {
      this.#isPointing = false
      this.#update()
    }, afterPointer)
  }

  #touched(isDown: boolean): void {
    this.#isTouching = true
    clearTimeout(this.#touchTimer)
    if (isDown) return
    this.#touchTimer = setTimeout(() => {
      this.#isTouching = false
      this.#update()
    }, afterTouch)
  }

  #update(): void {
    const { popup, dialogs } = this.overlay
    const hasOverlay = [popup.value, ...dialogs.value].some(Boolean)
    const hasFocus = this.#usesKeys && this.area.matches(':focus-within')
    const isScrolled = Math.abs(this.list.scrollTop) > nearBottom
    const isAiming = this.#isPointing || this.#isTouching || hasFocus || hasOverlay || isScrolled
    this.feed.hold(isAiming && this.feed.messages.length > 0)
  }
}
