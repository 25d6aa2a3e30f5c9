// Holds the feed while the user aims at a row: with the pointer, a finger, the focus or a menu, or by scrolling up.
import type { LiveFeed } from '@madang/chat/live'
import { effect } from '@preact/signals'
import type { Overlay } from '../../ui/overlay'

const afterTouch = 1500 // A finger may aim again for so many ms.
const nearBottom = 4 // pixels

export class Aiming {
  #isPointing = false
  #touchTimer: ReturnType<typeof setTimeout> | undefined
  #isTouching = false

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
    const on = <K extends keyof HTMLElementEventMap>(types: K[], work?: (event: HTMLElementEventMap[K]) => void) => {
      const listener = (event: HTMLElementEventMap[K]) => {
        work?.(event)
        this.#update()
      }
      const options = { capture: true, passive: true, signal: listeners.signal }
      for (const type of types) this.area.addEventListener(type, listener, options)
    }
    on(['pointermove', 'pointerdown'], ({ pointerType }) => (this.#isPointing = pointerType !== 'touch'))
    on(['pointerleave'], ({ target }) => (this.#isPointing &&= target !== this.area))
    on(['touchstart', 'touchend', 'touchcancel'], ({ touches }) => {
      this.#touched(touches.length > 0)
    })
    on(['scroll', 'focusin', 'keyup'])
    on(['focusout'], () => setTimeout(this.#update)) // The next element has the focus by then.
    const stops = [effect(this.#update), this.feed.on('change', () => setTimeout(this.#update))]
    return () => {
      listeners.abort()
      clearTimeout(this.#touchTimer)
      for (const stop of stops) stop()
    }
  }

  // release returns to the present, until the user aims again.
  release(): void {
    this.#isPointing = this.#isTouching = false
    this.overlay.frame.current?.focus({ preventScroll: true })
    this.list.scrollTop = 0
    this.feed.hold(false)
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

  readonly #update = (): void => {
    const { popup, dialogs } = this.overlay
    const hasOverlay = [popup.value, ...dialogs.value].some(Boolean)
    const hasFocus = this.area.querySelector(':focus-visible') !== null
    const isScrolled = Math.abs(this.list.scrollTop) > nearBottom
    const isAiming = this.#isPointing || this.#isTouching || hasFocus || hasOverlay || isScrolled
    this.feed.hold(isAiming && this.feed.messages.length > 0)
  }
}
